package io.ostraka.bench.compare;

import com.mongodb.client.model.BulkWriteOptions;
import com.mongodb.client.model.FindOneAndDeleteOptions;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** The writes of the comparison. Both sides run the same rounds, so their data stays equal. */
@NullMarked
final class WriteWorkloads {
    private static final Document INCREMENT = Document.parse("{$inc: {views: 1}}");

    private static final int CHUNKS = 100;

    private WriteWorkloads() {}

    static List<Workload> all(int size) {
        int slice = size / 10 / Rounds.WRITE_ROUNDS;
        return List.of(
                new Workload(
                        "build a compound index",
                        Workload.Kind.WRITE,
                        _ -> on -> on.orders().createIndex(Document.parse("{status: 1, total: -1}")),
                        on -> on.orders().dropIndex("status_1_total_-1")),
                bulk("2,000 updates by a secondary key", "orders", size, id -> {
                    RawBsonDocument order = Orders.order(id, size);
                    return new UpdateOneModel<>(
                            new Document("customer", order.get("customer")).append("at", order.get("at")), INCREMENT);
                }),
                bulk(
                        "2,000 upserts",
                        "counters",
                        10_000,
                        id -> new UpdateOneModel<>(
                                new Document("name", "c" + id), INCREMENT, new UpdateOptions().upsert(true))),
                write(
                        "updateMany",
                        round -> on -> on.orders()
                                .updateMany(range("total", round * 2_000, 2_000), INCREMENT)
                                .getModifiedCount()),
                write(
                        "$push",
                        round -> on -> new SplittableRandom(round)
                                .ints(200, 0, size / Orders.PER_CUSTOMER)
                                .mapToLong(id -> on.collection("customers")
                                        .updateOne(
                                                new Document("_id", id),
                                                new Document("$push", new Document("visits", round)))
                                        .getModifiedCount())
                                .sum()),
                write(
                        "$merge of 10,000 groups",
                        round -> on -> output(
                                on,
                                "spent",
                                "{$match: {customer: {$lt: 10000}}}, {$group: {_id: '$customer', spent: {$sum: '$total'}}}, {$set: {round: "
                                        + round + "}}, {$merge: 'spent'}")),
                write("$out", _ -> on -> output(on, "extract", "{$match: {total: {$lt: 5000}}}, {$out: 'extract'}")),
                write("insert and read 25 MB of files", WriteWorkloads::files),
                write("queue", round -> on -> consume(on, round)),
                insert("capped inserts", "log", 0),
                insert("time series inserts", "readings", size),
                write(
                        "deleteMany",
                        round -> on -> on.orders()
                                .deleteMany(range("_id", round * slice, slice))
                                .getDeletedCount()),
                ReadWorkloads.repeated(
                        "oldest after deleteMany of a tenth",
                        20,
                        1,
                        (on, _) -> Workload.checksum(
                                on.orders().find().sort(new Document("_id", 1)).limit(1), true)));
    }

    private static Document range(String field, int from, int count) {
        return new Document(field, new Document("$gte", from).append("$lt", from + count));
    }

    private static Workload write(String name, IntFunction<Function<Deployment, Object>> rounds) {
        return new Workload(name, Workload.Kind.WRITE, rounds);
    }

    private static Workload insert(String name, String collection, int firstId) {
        return write(name, round -> {
            List<RawBsonDocument> documents = Orders.range(firstId + round * 5_000, 5_000, Orders::reading);
            return on -> on.insert(collection, documents);
        });
    }

    private static Workload bulk(
            String name, String collection, int bound, IntFunction<UpdateOneModel<RawBsonDocument>> statement) {
        return write(name, round -> {
            List<UpdateOneModel<RawBsonDocument>> statements = new SplittableRandom(round)
                    .ints(2_000, 0, bound)
                    .mapToObj(statement)
                    .toList();
            return on -> on.collection(collection)
                    .bulkWrite(statements, new BulkWriteOptions().ordered(false))
                    .getModifiedCount();
        });
    }

    /** Runs a pipeline that writes to {@code target}, and returns the sum of its amounts. */
    private static RawBsonDocument output(Deployment on, String target, String stages) {
        on.orders()
                .aggregate(BsonArray.parse("[" + stages + "]").stream()
                        .map(BsonValue::asDocument)
                        .toList())
                .toCollection();
        return Objects.requireNonNull(on.collection(target)
                .aggregate(
                        List.of(Document.parse("{$group: {_id: null, sum: {$sum: {$ifNull: ['$spent', '$total']}}}}")))
                .first());
    }

    /** Stores and reads incompressible chunks of GridFS's size. */
    private static Function<Deployment, Object> files(int round) {
        SplittableRandom random = new SplittableRandom(round);
        List<RawBsonDocument> chunks = Orders.range(round * CHUNKS, CHUNKS, id -> {
            byte[] data = new byte[255 << 10];
            random.nextBytes(data);
            return Orders.raw(new Document("_id", id).append("data", data));
        });
        return on -> on.insert("chunks", chunks)
                + Workload.checksum(on.collection("chunks").find(range("_id", round * CHUNKS, CHUNKS)), false);
    }

    private static List<RawBsonDocument> consume(Deployment on, int round) {
        int jobs = on.insert("jobs", Orders.range(round * 300, 300, Orders::reading));
        return IntStream.range(0, jobs)
                .mapToObj(_ -> Objects.requireNonNull(on.collection("jobs")
                        .findOneAndDelete(new Document(), new FindOneAndDeleteOptions().sort(new Document("at", 1)))))
                .toList();
    }
}
