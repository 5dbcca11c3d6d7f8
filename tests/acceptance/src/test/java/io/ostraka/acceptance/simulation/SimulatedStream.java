package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Transport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** An application that keeps a {@code getMore} waiting on a change stream of the first router. It never resumes. */
@NullMarked
final class SimulatedStream implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final Scheduler clock;
    private final String collection;
    private final Link link;
    private final CompletableFuture<Void> reading;
    private final List<BsonDocument> events = new ArrayList<>();
    private BsonDocument cursor;
    private volatile boolean closed;

    SimulatedStream(World world, Transport network, String collection, String filter) {
        clock = world.clock();
        this.collection = collection;
        try {
            link = network.connect(world.routers().getFirst(), TIMEOUT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        cursor = send(BsonDocument.parse(aggregate(collection, filter))).getDocument("cursor");
        reading = CompletableFuture.runAsync(this::read, Thread::startVirtualThread);
    }

    static String aggregate(String collection, String filter) {
        return "{aggregate: '" + collection + "', pipeline: [{$changeStream: {}}, {$match: " + filter
                + "}], cursor: {}}";
    }

    private void read() {
        BsonValue id = cursor.get("id");
        while (!closed) {
            cursor = send(new BsonDocument("getMore", id).append("collection", new BsonString(collection)))
                    .getDocument("cursor");
            cursor.getArray("nextBatch").forEach(event -> events.add(event.asDocument()));
        }
    }

    private BsonDocument send(BsonDocument command) {
        command.put("$db", new BsonString(World.DATABASE));
        try {
            link.send(FrameEncoder.encode(Message.of(1, RawDocument.of(command))));
            Incoming.Msg reply = (Incoming.Msg) FrameDecoder.decode(link.receive());
            return ClusterClient.checked(reply.message().body()).toBson();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the {@code _id} of each event's document so far, or throws the error that ended the stream. */
    List<Integer> ids() {
        reading.getNow(null);
        return events.stream()
                .map(event -> event.getDocument("documentKey").getInt32("_id").getValue())
                .toList();
    }

    /** Waits for the event of a document. */
    void await(int id) {
        long end = clock.nanos() + TIMEOUT.toNanos();
        while (!ids().contains(id) && clock.nanos() < end) {
            clock.pause(POLL_INTERVAL.toNanos());
        }
        assertThat(ids()).as("the events of %s", collection).contains(id);
    }

    /** Returns the last {@code postBatchResumeToken}. */
    String token() {
        return cursor.getDocument("postBatchResumeToken").getString("_data").getValue();
    }

    /** Makes the current {@code getMore} the last, so that many streams can close in the time of one. */
    void stop() {
        closed = true;
    }

    @Override
    public void close() {
        stop();
        reading.exceptionally(error -> {
                    throw new AssertionError("The stream of " + collection + " failed", error);
                })
                .join();
        send(BsonDocument.parse("{killCursors: '" + collection + "', cursors: ["
                + cursor.getInt64("id").getValue() + "]}"));
        link.close();
    }
}
