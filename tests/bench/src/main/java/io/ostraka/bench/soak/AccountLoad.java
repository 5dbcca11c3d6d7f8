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
    private final WriteCount visits = new WriteCount();
    private final WriteCount transfers = new WriteCount();

    AccountLoad(MongoClient client) {
        ProcessCluster.admin(client, "{shardCollection: 'soak.accounts', key: {_id: 'hashed'}, numInitialChunks: 8}");
        this.client = client;
        accounts = client.getDatabase("soak").getCollection("accounts");
        accounts.createIndex(new Document("balance", 1));
        accounts.insertMany(IntStream.range(0, ACCOUNTS)
                .mapToObj(id -> new Document("_id", id)
                        .append("balance", 0)
                        .append("visits", 0)
                        .append("transfers", 0)
                        .append("note", "x".repeat(500)))
                .toList());
    }

    void transfer(Random random) {
        Bson from = anyAccount(random);
        Bson to = anyAccount(random);
        Bson debit = Updates.combine(Updates.inc("balance", -1), Updates.inc("transfers", 1));
        try (ClientSession session = client.startSession()) {
            transfers.count(() -> session.withTransaction(() -> {
                accounts.updateOne(session, from, debit);
                return accounts.updateOne(session, to, Updates.inc("balance", 1));
            }));
        }
    }

    void reinsert(Random random) {
        Bson account = anyAccount(random);
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() ->
                    accounts.insertOne(session, Objects.requireNonNull(accounts.findOneAndDelete(session, account))));
        }
    }

    void visit(Random random) {
        visits.count(() -> Check.that(
                accounts.updateOne(anyAccount(random), Updates.inc("visits", 1)).getModifiedCount() == 1,
                "an update finds its account"));
    }

    void read(Random random) {
        Check.that(accounts.countDocuments(anyAccount(random)) == 1, "each account exists once");
    }

    private static Bson anyAccount(Random random) {
        return Filters.eq(random.nextInt(ACCOUNTS));
    }

    /** Throws if a snapshot has the wrong totals. */
    void check() {
        int leastVisits = visits.acknowledged.get();
        int leastTransfers = transfers.acknowledged.get();
        Document totals = Objects.requireNonNull(accounts.withReadConcern(ReadConcern.SNAPSHOT)
                .aggregate(List.of(Document.parse("{$group: {_id: 0, n: {$sum: 1}, balance: {$sum: '$balance'},"
                        + " visits: {$sum: '$visits'}, transfers: {$sum: '$transfers'}}}")))
                .first());
        requireTotal(totals, "n", ACCOUNTS, ACCOUNTS);
        requireTotal(totals, "balance", 0, 0);
        requireTotal(totals, "visits", leastVisits, visits.attempted.get());
        requireTotal(totals, "transfers", leastTransfers, transfers.attempted.get());
    }

    private static void requireTotal(Document totals, String field, int least, int most) {
        if (totals.getInteger(field) < least || totals.getInteger(field) > most) {
            throw new IllegalStateException(
                    "Expected " + field + " from " + least + " to " + most + " in " + totals.toJson());
        }
    }

    /** The bounds on how many writes of one kind have been applied. */
    private static final class WriteCount {
        final AtomicInteger attempted = new AtomicInteger();
        final AtomicInteger acknowledged = new AtomicInteger();

        void count(Runnable write) {
            attempted.incrementAndGet();
            write.run();
            acknowledged.incrementAndGet();
        }
    }
}
