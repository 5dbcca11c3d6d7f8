package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads a change stream, and resumes it as a driver does. */
@NullMarked
final class StreamConsumer {
    private final Cluster cluster;
    private final String database;
    private final BsonDocument aggregate;
    private Consumer<BsonDocument> listener;
    private BsonDocument position;
    private Optional<Cursor> cursor = Optional.empty();

    /** {@code start} has the option that positions the stream. Without one, it starts at the first {@link #open}. */
    StreamConsumer(
            Cluster cluster,
            String database,
            BsonDocument aggregate,
            BsonDocument start,
            Consumer<BsonDocument> listener) {
        this.cluster = cluster;
        this.database = database;
        this.aggregate = aggregate;
        this.listener = listener;
        position = start;
    }

    /** Returns an event's resume token as a string. These sort in the order of the stream. */
    static String tokenOf(BsonDocument event) {
        return event.getDocument("_id").getString("_data").getValue();
    }

    /** Returns the last {@code postBatchResumeToken} in the form of {@link #tokenOf}, or an empty string. */
    String token() {
        return position.get("resumeAfter") instanceof BsonDocument token
                ? comparable(token).getString("_data").getValue()
                : "";
    }

    /** A router adds the shard's name to the tokens of the replica set's events. Returns the replica set's own form. */
    private BsonDocument comparable(BsonDocument original) {
        ResumeToken token = ResumeToken.of(RawDocument.of(original));
        return token.shard().equals(Deployment.FIRST_SHARD) && cluster.precedesRouters(token.time())
                ? new ResumeToken(token.time(), token.step(), "", token.row(), token.kind(), token.fragment())
                        .toRaw()
                        .toBson()
                : original;
    }

    /** Opens a cursor, and delivers its first batch. Returns whether that had events. */
    boolean open() {
        String address = cluster.router();
        BsonDocument command = aggregate.clone();
        command.getArray("pipeline")
                .getFirst()
                .asDocument()
                .getDocument("$changeStream")
                .putAll(position);
        cursor = Optional.of(new Cursor(cluster, address, cluster.send(address, database, command)));
        return deliver(cursor.get());
    }

    /** Whether the server has ended the stream. */
    boolean isInvalidated() {
        return cursor.filter(current -> !current.isOpen()).isPresent();
    }

    /** Closes the cursor, so that the stream has to resume. */
    void disconnect() {
        cursor.filter(Cursor::isOpen).ifPresent(Cursor::kill);
        cursor = Optional.empty();
    }

    /** Delivers events until the assertions hold. They and the listener report a wrong event as an {@code IllegalStateException}. */
    void readUntil(Runnable assertions) {
        try {
            poll(assertions);
        } catch (IllegalStateException wrong) {
            if (cluster.transcript().removals() == 0) {
                throw wrong;
            }
            // A stream that lacks a removed shard's events fails only when it reaches the removal.
            listener = _ -> {};
            poll(() -> {
                throw new AssertionError("The change stream is wrong, and reports no lost history", wrong);
            });
        }
    }

    private void poll(Runnable assertions) {
        AtomicInteger attempts = new AtomicInteger();
        cluster.eventually(() -> {
            // The first attempts poll. Later ones wait, which spares many comparisons of a long backlog.
            int waitMillis = attempts.incrementAndGet() <= 2 ? 1 : 20;
            boolean more = true;
            while (more && !isInvalidated()) {
                more = fetch(waitMillis);
            }
            assertions.run();
        });
    }

    /** Returns whether events arrived. */
    private boolean fetch(int waitMillis) {
        try {
            if (cursor.isEmpty()) {
                return open();
            }
            cursor.get().fetch(json("{maxTimeMS: %d}", waitMillis));
            return deliver(cursor.get());
        } catch (CommandException error) {
            boolean resumable = error.labels().contains("ResumableChangeStreamError")
                    || error.code() == ErrorCode.CURSOR_NOT_FOUND
                    || error.code() == ErrorCode.HOST_UNREACHABLE;
            if (!resumable) {
                throw error;
            }
            cursor = Optional.empty();
            return false;
        }
    }

    private boolean deliver(Cursor current) {
        List<BsonDocument> events = List.copyOf(current.documents());
        current.documents().clear();
        events.forEach(event -> listener.accept(event.append("_id", comparable(event.getDocument("_id")))));
        position = new BsonDocument(
                "resumeAfter", current.field("postBatchResumeToken").orElseThrow());
        return !events.isEmpty();
    }
}
