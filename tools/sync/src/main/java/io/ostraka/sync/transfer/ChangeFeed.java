package io.ostraka.sync.transfer;

import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoChangeStreamCursor;
import io.ostraka.core.time.Clock;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.state.IdCipher;
import io.ostraka.sync.state.Position;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads the source's change stream in batches. Events carry only keys, so none is too large. Not thread-safe. */
@NullMarked
public final class ChangeFeed implements AutoCloseable {
    private static final Duration MAX_WAIT = Duration.ofMillis(100);

    /** A backlog is read in larger batches, in which repeated changes cost less. */
    private static final Duration MAX_BACKLOG_WAIT = Duration.ofSeconds(5);

    private static final int BATCH_SIZE = 20_000;

    private final MongoChangeStreamCursor<RawBsonDocument> cursor;
    private final Endpoint source;
    private final Scope scope;
    private Position position;
    private boolean backlog;

    public ChangeFeed(Endpoint source, Scope scope, Position start) {
        this.source = source;
        this.scope = scope;
        position = start;
        BsonDocument keys = BsonDocument.parse(
                "{$project: {operationType: 1, clusterTime: 1, ns: 1, to: 1, documentKey: 1, 'lsid.txnUUID': 1}}");
        ChangeStreamIterable<Document> stream = source.client()
                .watch(Stream.concat(scope.eventFilter().stream(), Stream.of(keys))
                        .toList())
                .showExpandedEvents(true)
                .batchSize(BATCH_SIZE)
                .maxAwaitTime(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        start.token()
                .map(new IdCipher(source)::decryptToken)
                .ifPresentOrElse(stream::resumeAfter, () -> stream.startAtOperationTime(start.time()));
        cursor = (MongoChangeStreamCursor<RawBsonDocument>)
                stream.withDocumentClass(RawBsonDocument.class).cursor();
    }

    /** Returns the next events, which can be none. */
    public Changes next() {
        Changes changes = new Changes();
        BsonTimestamp now = source.now();
        // A round trip can take longer than the limit, so the one above must not count.
        long start = Clock.SYSTEM.nanos();
        Duration limit = MAX_WAIT;
        while (!changes.isFull() && (cursor.available() > 0 || Clock.SYSTEM.nanos() - start < limit.toNanos())) {
            RawBsonDocument event = cursor.tryNext();
            backlog = event != null && event.getTimestamp("clusterTime").compareTo(now) < 0;
            if (event == null) {
                break;
            }
            changes.add(event, scope);
            if (cursor.available() == 0) {
                limit = backlog ? MAX_BACKLOG_WAIT : MAX_WAIT;
            }
        }
        BsonDocument token = cursor.getResumeToken();
        if (token != null) {
            position = Position.of(token);
        }
        return changes;
    }

    /** Returns whether the last batch ended before the time at which it was requested. */
    boolean hasBacklog() {
        return backlog;
    }

    /** Returns the position after the last batch. */
    public Position position() {
        return position;
    }

    @Override
    public void close() {
        cursor.close();
    }
}
