package io.ostraka.bench.soak;

import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.core.check.Check;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Transfers, replacements and snapshot reads on a data set of constant size, whose totals must never change. Thread-safe. */
@NullMarked
final class AccountLoad {
    private static final int ACCOUNTS = 10_000;

    private final MongoClient client;
    private final MongoCollection<Document> accounts;
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger attempted = new AtomicInteger();

    AccountLoad(MongoClient client) {
        ProcessCluster.admin(client, "{shardCollection: 'soak.accounts', key: {_id: 'hashed'}, numInitialChunks: 8}");
        this.client = client;
        accounts = client.getDatabase("soak").getCollection("accounts");
        accounts.createIndex(new Document("balance", 1));
        accounts.insertMany(IntStream.range(0, ACCOUNTS)
                .mapToObj(id -> new Document("_id", id)
                        .append("balance", 0)
                        .append("visits", 0)
                        .append("note", "x".repeat(500)))
                .toList());
    }

    void operate(Random random) {
        Bson one = Filters.eq(random.nextInt(ACCOUNTS));
        Bson other = Filters.eq(random.nextInt(ACCOUNTS));
        try (ClientSession session = client.startSession()) {
            switch (random.nextInt(4)) {
                case 0 ->
                    session.withTransaction(() -> {
                        accounts.updateOne(session, one, Updates.inc("balance", -1));
                        return accounts.updateOne(session, other, Updates.inc("balance", 1));
                    });
                case 1 ->
                    session.withTransaction(() -> accounts.insertOne(
                            session, Objects.requireNonNull(accounts.findOneAndDelete(session, one))));
                case 2 -> {
                    attempted.incrementAndGet();
                    Check.that(
                            accounts.updateOne(one, Updates.inc("visits", 1)).getModifiedCount() == 1,
                            "an update finds its account");
                    acknowledged.incrementAndGet();
                }
                default -> Check.that(accounts.countDocuments(one) == 1, "each account exists once");
            }
        }
    }

    /** Throws if a snapshot has the wrong totals. */
    void check() {
        int least = acknowledged.get();
        Document totals = Objects.requireNonNull(accounts.withReadConcern(ReadConcern.SNAPSHOT)
                .aggregate(List.of(Document.parse(
                        "{$group: {_id: 0, n: {$sum: 1}, balance: {$sum: '$balance'}, visits: {$sum: '$visits'}}}")))
                .first());
        int most = attempted.get();
        if (totals.getInteger("n") != ACCOUNTS
                || totals.getInteger("balance") != 0
                || totals.getInteger("visits") < least
                || totals.getInteger("visits") > most) {
            throw new IllegalStateException(
                    "Wrong totals " + totals.toJson() + "; expected " + least + " to " + most + " visits");
        }
    }
}
