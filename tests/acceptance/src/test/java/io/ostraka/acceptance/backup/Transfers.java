package io.ostraka.acceptance.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;

/** Cross-shard transfers with a ledger, and what a restore to any time must contain of them. */
final class Transfers {
    private static final int ACCOUNTS = 40;
    private static final int OPENING_BALANCE = 100;

    /** The transaction's commit time lies between the two times. */
    private record Transfer(int id, BsonTimestamp earliest, BsonTimestamp latest) {}

    private final MongoClient client;
    private final AtomicInteger ids = new AtomicInteger();
    private final Queue<Transfer> acknowledged = new ConcurrentLinkedQueue<>();

    /** Puts the accounts below 20 on shard0 and the others on shard1. */
    Transfers(MongoClient client) {
        this.client = client;
        Admin admin = new Admin(client);
        admin.run("{enableSharding: 'bank', primaryShard: 'shard0'}");
        admin.run("{shardCollection: 'bank.accounts', key: {_id: 1}}");
        admin.run("{moveRange: 'bank.accounts', min: {_id: 20}, max: {_id: MaxKey}, toShard: 'shard1'}");
        admin.run("{shardCollection: 'bank.ledger', key: {_id: 'hashed'}}");
        collection(client, "accounts")
                .insertMany(IntStream.range(0, ACCOUNTS)
                        .mapToObj(id -> new Document("_id", id).append("balance", OPENING_BALANCE))
                        .toList());
    }

    private static MongoCollection<Document> collection(MongoClient client, String name) {
        return client.getDatabase("bank").getCollection(name);
    }

    int count() {
        return acknowledged.size();
    }

    void transfer(Random random) {
        int id = ids.incrementAndGet();
        int from = random.nextInt(ACCOUNTS);
        int to = (from + ACCOUNTS / 2) % ACCOUNTS;
        int amount = 1 + random.nextInt(50);
        try (ClientSession session = client.startSession()) {
            BsonTimestamp earliest = session.withTransaction(() -> {
                collection(client, "accounts").updateOne(session, Filters.eq(from), Updates.inc("balance", -amount));
                collection(client, "accounts").updateOne(session, Filters.eq(to), Updates.inc("balance", amount));
                collection(client, "ledger")
                        .insertOne(
                                session,
                                new Document("_id", id)
                                        .append("from", from)
                                        .append("to", to)
                                        .append("amount", amount));
                return session.getOperationTime();
            });
            acknowledged.add(new Transfer(id, earliest, session.getOperationTime()));
        }
    }

    void check(MongoClient restored, BsonTimestamp time) {
        List<Integer> balances = collection(restored, "accounts")
                .find()
                .sort(Sorts.ascending("_id"))
                .map(account -> account.getInteger("balance"))
                .into(new ArrayList<>());
        assertThat(balances.stream().mapToInt(Integer::intValue).sum())
                .as("total at %s", time)
                .isEqualTo(ACCOUNTS * OPENING_BALANCE);
        Set<Integer> present = new HashSet<>();
        int[] expected = new int[ACCOUNTS];
        Arrays.fill(expected, OPENING_BALANCE);
        for (Document entry : collection(restored, "ledger").find()) {
            present.add(entry.getInteger("_id"));
            expected[entry.getInteger("from")] -= entry.getInteger("amount");
            expected[entry.getInteger("to")] += entry.getInteger("amount");
        }
        assertThat(balances).isEqualTo(IntStream.of(expected).boxed().toList());
        assertThat(acknowledged)
                .as("restored to %s", time)
                .allMatch(transfer -> present.contains(transfer.id())
                        ? transfer.earliest().compareTo(time) <= 0
                        : transfer.latest().compareTo(time) > 0);
    }
}
