package io.ostraka.acceptance.sync;

import static io.ostraka.sync.client.Bsons.doc;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;

/** Awkward collections, and seeded writes, transactions and DDL operations on them. */
final class Shop {
    private static final int ORDERS = 200;
    private static final int NAMESPACE_NOT_FOUND = 26;

    private final Random random = new Random(44);

    static void create(Side side) {
        side.admin("{shardCollection: 'shop.orders', key: {k: 'hashed'}}");
        side.collection("orders")
                .insertMany(IntStream.range(0, ORDERS)
                        .mapToObj(i -> Bsons.encode(doc("_id", i, "k", i)))
                        .toList());
        side.run(
                "{create: 'log', capped: true, size: 4096, max: 5}",
                "{create: 'recent', viewOn: 'orders', pipeline: []}",
                "{create: 'metrics', timeseries: {timeField: 't'}}",
                "{insert: 'metrics', documents: [{t: {$date: 5}}]}",
                "{createIndexes: 'users', indexes: [{key: {e: 1}, name: 'e', unique: true}, {key: {t: 1}, name: 't', expireAfterSeconds: 60}]}",
                "{insert: 'odd', documents: [{_id: {a: 1, b: 2}, $a: 1, 'a.b': 2, t: Timestamp(0, 0)}, {_id: {b: 2, a: 1}}, {_id: null}], bypassEmptyTsReplacement: true}");
    }

    void write(Side side, int operations) {
        for (int i = 0; i < operations; i++) {
            try {
                writeOne(side);
            } catch (MongoException e) {
                assertThat(e.getCode()).as("%s", e).isIn(Failures.DUPLICATE_KEY, NAMESPACE_NOT_FOUND);
            }
        }
    }

    private void writeOne(Side side) {
        MongoCollection<RawBsonDocument> orders = side.collection("orders");
        BsonDocument order = doc("_id", random.nextInt(ORDERS));
        BsonDocument increment = doc("$inc", doc("n", 1));
        switch (random.nextInt(12)) {
            case 0 -> orders.updateOne(order, doc("$set", doc("k", random.nextInt())));
            case 1 -> orders.deleteOne(order);
            case 2 -> {
                try (ClientSession session = side.client.startSession()) {
                    session.withTransaction(() -> orders.updateMany(session, doc("_id", doc("$lt", 9)), increment));
                }
            }
            case 3, 4 -> side.collection("log").insertOne(Bsons.encode(doc("_id", random.nextLong())));
            case 5 -> side.collection("log").updateOne(doc(), increment);
            case 6 -> side.collection("odd").updateMany(doc(), increment);
            case 7 -> side.collection("draft").insertOne(Bsons.encode(order));
            case 8 -> side.admin("{renameCollection: 'shop.draft', to: 'shop.final', dropTarget: true}");
            case 9 -> side.collection("final").createIndex(doc("f" + random.nextInt(3), 1));
            default ->
                side.client
                        .getDatabase("shop")
                        .runCommand(doc(
                                "findAndModify",
                                "users",
                                "query",
                                doc("_id", random.nextInt(5)),
                                "update",
                                doc("e", random.nextInt(7)),
                                "upsert",
                                true));
        }
    }
}
