package io.ostraka.acceptance.localities;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Chunks;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Transfers, inserts, a change stream and migrations, all across two shards. */
@NullMarked
final class Traffic implements Workload {
    static final String ACCOUNTS = "d.accounts";
    private static final int CHUNKS = 8;
    private static final int OPERATIONS_PER_PHASE = 10;
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final Bank bank;
    private final Ledger ledger;
    private final Chunks chunks;
    private boolean transferWasTorn;

    Traffic(long seed) {
        bank = new Bank(seed);
        ledger = new Ledger(seed);
        chunks = new Chunks(List.of(ACCOUNTS, Ledger.NAMESPACE), seed);
    }

    Ledger ledger() {
        return ledger;
    }

    @Override
    public void prepare(MongoClient client) {
        Admin admin = new Admin(client);
        shard(admin, ACCOUNTS, 1);
        shard(admin, Ledger.NAMESPACE, Ledger.KEYS / CHUNKS);
        bank.prepare(client);
        ledger.prepare(client);
    }

    private static void shard(Admin admin, String namespace, int keysPerChunk) {
        admin.run(new Document("shardCollection", namespace).append("key", new Document("_id", 1)));
        for (int i = 1; i < CHUNKS; i++) {
            admin.run(new Document("split", namespace).append("middle", new Document("_id", i * keysPerChunk)));
        }
        admin.run(new Document("moveChunk", namespace)
                .append("find", new Document("_id", CHUNKS * keysPerChunk))
                .append("to", admin.owners(namespace).contains("shard0") ? "shard1" : "shard0"));
    }

    @Override
    public List<Worker> workers() {
        List<Worker> workers = new ArrayList<>(new Paced(bank, Duration.ofMillis(400)).workers());
        workers.addAll(new Paced(ledger, Duration.ofMillis(200)).workers());
        workers.add((client, goOn) -> chunks.work(client, Paced.pausing(Duration.ofSeconds(1), goOn)));
        return workers;
    }

    /** Stops checking the sum of the accounts, because a recovery has named a transfer of which it lost a part. */
    void allowTornTransfer() {
        transferWasTorn = true;
    }

    /** Waits until every kind of operation has succeeded again. */
    void awaitProgress() {
        long transfers = bank.transfers() + OPERATIONS_PER_PHASE;
        int inserts = ledger.acknowledged().size() + OPERATIONS_PER_PHASE;
        int events = ledger.streamedCount() + OPERATIONS_PER_PHASE;
        int moves = chunks.moves() + 1;
        String before = summary();
        try {
            Awaiting.await(
                    PATIENCE,
                    () -> bank.transfers() >= transfers
                            && ledger.acknowledged().size() >= inserts
                            && ledger.streamedCount() >= events
                            && chunks.moves() >= moves);
        } catch (AssertionError e) {
            throw new AssertionError("Some operations have stopped. Before: " + before + ". Now: " + summary(), e);
        }
    }

    @Override
    public void check(MongoClient client, String about) {
        ledger.check(client, about);
        if (!transferWasTorn) {
            bank.check(client, about);
        }
        chunks.check(client);
    }

    @Override
    public String summary() {
        return bank.summary() + "; " + ledger.summary() + "; " + chunks.summary();
    }
}
