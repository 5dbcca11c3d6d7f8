package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.core.check.Check;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Log events of 1 KB from 20,000 tenants. An event follows from its number, and compresses to about half. */
@NullMarked
final class Events {
    static final int BATCH = 1_000;
    static final int TENANTS = 20_000;

    private Events() {}

    static BsonDocument key(long number) {
        ByteBuffer id = ByteBuffer.allocate(12)
                .putInt((int) (1_700_000_000 + number / 100))
                .putLong(number);
        return new BsonDocument("_id", new BsonObjectId(new ObjectId(id.array())))
                .append("tenant", new BsonInt32(new SplittableRandom(number).nextInt(TENANTS)));
    }

    static BsonDocument event(long number) {
        SplittableRandom random = new SplittableRandom(~number);
        byte[] payload = new byte[330];
        random.nextBytes(payload);
        return key(number)
                .append("at", new BsonDateTime(1_700_000_000_000L + number * 10))
                .append("user", new BsonInt32(random.nextInt(1_000_000)))
                .append("status", new BsonInt32(random.nextInt(600)))
                .append("views", new BsonInt32(0))
                .append("payload", new BsonString(Base64.getEncoder().encodeToString(payload)))
                .append(
                        "message",
                        new BsonString(("request handled by worker " + random.nextInt(100, 999) + " ").repeat(16)));
    }

    static List<BsonDocument> batch(long first, int count) {
        return LongStream.range(first, first + count).mapToObj(Events::event).toList();
    }

    static void createIndexes(MongoCollection<BsonDocument> events) {
        events.createIndex(Indexes.ascending("tenant", "_id"));
        events.createIndex(Indexes.ascending("user"));
        events.createIndex(Indexes.ascending("at"));
    }

    /** Inserts a range of numbers whose bounds are multiples of {@link #BATCH}, from four threads. */
    static void load(MongoCollection<BsonDocument> events, long from, long to) {
        AtomicLong next = new AtomicLong(from);
        Clients.inParallel(4, _ -> {
            for (long first = next.getAndAdd(BATCH); first < to; first = next.getAndAdd(BATCH)) {
                events.insertMany(batch(first, BATCH), new InsertManyOptions().ordered(false));
            }
        });
    }

    static void find(MongoCollection<BsonDocument> events, long number) {
        Check.that(events.find(key(number)).first() != null, "every event is found");
    }

    static void update(MongoCollection<BsonDocument> events, long number) {
        Check.that(
                events.updateOne(key(number), Updates.inc("views", 1)).getModifiedCount() == 1,
                "every event is updated");
    }
}
