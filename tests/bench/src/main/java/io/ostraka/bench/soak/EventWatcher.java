package io.ostraka.bench.soak;

import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.core.check.Check;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Checks that a change stream delivers each insert of {@link EventLoad} once. One thread polls, and any may check. */
@NullMarked
final class EventWatcher {
    private static final int POLLS_PER_CURSOR = 200;
    private static final int EVENTS_PER_POLL = 1_000;

    private final ChangeStreamIterable<Document> stream;
    private final BitSet received = new BitSet();
    private @Nullable MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor;
    private BsonDocument token;
    private int polls;

    /** All lower keys were received. */
    private volatile int complete;

    EventWatcher(ChangeStreamIterable<Document> stream) {
        this.stream = stream.maxAwaitTime(10, TimeUnit.MILLISECONDS);
        try (var first = stream.cursor()) {
            var _ = first.tryNext();
            token = Objects.requireNonNull(first.getResumeToken());
        }
    }

    /** Reads the waiting events. After an error, and now and then, it abandons its cursor and resumes with a new one. */
    void poll() {
        var current = cursor == null || ++polls % POLLS_PER_CURSOR == 0
                ? stream.resumeAfter(token).cursor()
                : cursor;
        cursor = null;
        for (int i = 0; i < EVENTS_PER_POLL; i++) {
            ChangeStreamDocument<Document> event = current.tryNext();
            token = Objects.requireNonNullElse(current.getResumeToken(), token);
            if (event == null) {
                break;
            }
            int id = Objects.requireNonNull(event.getDocumentKey())
                    .getInt32("_id")
                    .getValue();
            Check.that(!received.get(id), "a stream delivers no event twice");
            received.set(id);
            complete = received.nextClearBit(complete);
        }
        cursor = current;
    }

    boolean hasReceived(int count) {
        return complete >= count;
    }
}
