package io.ostraka.bench.compare;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.bson.codecs.BsonDocumentCodec;
import org.jspecify.annotations.NullMarked;

/** The operation mixes of YCSB's workloads A to F, on records of ten 100-byte fields with Zipfian keys. Thread-safe. */
@NullMarked
final class Ycsb {
    private static final int FIELDS = 10;

    private final MongoCollection<RawBsonDocument> records;
    private final Zipf keys;
    private final AtomicInteger next;

    Ycsb(Deployment on, int size) {
        records = on.collection("usertable");
        keys = new Zipf(size);
        next = new AtomicInteger(size);
        on.shardOrders("usertable", "_id");
        var _ = on.fill("usertable", size, Ycsb::record);
    }

    private static String key(int number) {
        return "user" + Long.toUnsignedString(number * 0x9E3779B97F4A7C15L);
    }

    private static String text(RandomGenerator random) {
        byte[] bytes = new byte[75];
        random.nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static RawBsonDocument record(int number) {
        RandomGenerator random = new SplittableRandom(number);
        BsonDocument record = new BsonDocument("_id", new BsonString(key(number)));
        IntStream.range(0, FIELDS).forEach(i -> record.put("field" + i, new BsonString(text(random))));
        return new RawBsonDocument(record, new BsonDocumentCodec());
    }

    void perform(char workload, RandomGenerator random) {
        boolean write = random.nextInt(100)
                < switch (workload) {
                    case 'A', 'F' -> 50;
                    case 'C' -> 0;
                    default -> 5;
                };
        String key = key(keys.next(random));
        if (write && (workload == 'D' || workload == 'E')) {
            records.insertOne(record(next.getAndIncrement()));
        } else if (workload == 'D') {
            // The newest records may not be inserted yet.
            var _ = records.find(Filters.eq(key(next.get() - 1 - keys.rank(random))))
                    .first();
        } else if (workload == 'E') {
            Objects.requireNonNull(records.find(Filters.gte("_id", key))
                    .sort(new Document("_id", 1))
                    .limit(random.nextInt(1, 101))
                    .into(new ArrayList<>())
                    .getFirst());
        } else {
            if (!write || workload == 'F') {
                Objects.requireNonNull(records.find(Filters.eq(key)).first());
            }
            if (write) {
                Answers.checkEqual(
                        "update",
                        1L,
                        records.updateOne(Filters.eq(key), Updates.set("field" + random.nextInt(FIELDS), text(random)))
                                .getMatchedCount());
            }
        }
    }
}
