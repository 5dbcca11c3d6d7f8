package io.ostraka.sync.transfer;

import static io.ostraka.sync.client.Bsons.doc;

import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoChangeStreamCursor;
import io.ostraka.core.time.Clock;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.state.Position;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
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

    public ChangeFeed(Endpoint source, Scope scope, Position start) {
        this.source = source;
        this.scope = scope;
        position = start;
        ChangeStreamIterable<Document> stream = source.client()
                .watch(List.of(doc(
                        "$project",
                        doc(
                                "operationType",
                                1,
                                "clusterTime",
                                1,
                                "ns",
                                1,
                                "to",
                                1,
                                "documentKey",
                                1,
                                "lsid.txnUUID",
                                1))))
                .showExpandedEvents(true)
                .batchSize(BATCH_SIZE)
                .maxAwaitTime(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        start.token().ifPresentOrElse(stream::resumeAfter, () -> stream.startAtOperationTime(start.time()));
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
            if (event == null) {
                break;
            }
            changes.add(event, scope);
            if (cursor.available() == 0) {
                limit = event.getTimestamp("clusterTime").compareTo(now) < 0 ? MAX_BACKLOG_WAIT : MAX_WAIT;
            }
        }
        BsonDocument token = cursor.getResumeToken();
        if (token != null) {
            position = Position.of(token);
        }
        return changes;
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
