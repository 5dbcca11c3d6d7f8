package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.histories.Attempt;
import io.ostraka.acceptance.histories.ListHistory;
import io.ostraka.acceptance.histories.ListHistory.Op;
import io.ostraka.acceptance.histories.StreamPrefix;
import io.ostraka.acceptance.support.Layouts;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/**
 * Bank transfers, list appends, shard key updates and ordered inserts on three shards, while chunks migrate, routers
 * restart, and primaries and messages are lost.
 */
final class TransactionScenario {
    static final String ANOMALY = "transaction anomaly";
    private static final int ACCOUNTS = 9;
    private static final int ROUNDS = 4;
    private static final int BATCH = 9;

    private final World world;
    private final Random random;
    private final String name;
    private final String namespace;
    private final List<ListHistory.Txn> history = new ArrayList<>();
    private final int[] balances = new int[ACCOUNTS];
    private BsonTimestamp accountsCreated;
    private int appended;
    private int commits;

    TransactionScenario(World world, long seed, int number) {
        this.world = world;
        random = new Random(seed);
        name = "bank" + number;
        namespace = World.DATABASE + "." + name;
    }

    /** Returns the number of committed transactions. */
    int run() {
        Client client = world.client();
        admin(client, format("{shardCollection: '%s', key: {k: 1}, layout: '%s'}", namespace, Layouts.draw(random)));
        for (int shard = 0; shard < 3; shard++) {
            admin(
                    client,
                    format(
                            "{moveRange: '%s', min: {k: %d}, max: {k: %d}, toShard: 'shard%d'}",
                            namespace, 3 * shard, 3 * shard + 3, shard));
        }
        accountsCreated = insert(client, 0, ACCOUNTS);
        world.failures().begin();
        World.together(List.of(
                this::transact,
                this::transact,
                this::transact,
                this::readCausally,
                this::updateKeys,
                this::insertBatches,
                this::payOrder,
                this::migrate,
                this::injectFaults));
        world.failures().stop();
        for (int i = 0; i < 100 && world.preparedTransactions() > 0; i++) {
            world.clock().pause(100_000_000);
        }
        assertThat(world.preparedTransactions())
                .as("prepared transactions 10 s after recovery")
                .isZero();
        world.settle();
        check(client);
        new StreamPrefix(command -> client.untilKnown(World.DATABASE, command), name).check(accountsCreated, 4);
        return commits;
    }

    private static void admin(Client client, String command) {
        var _ = client.untilKnown("admin", BsonDocument.parse(command));
    }

    private void injectFaults() {
        world.failures().work(random);
        if (random.nextInt(3) == 0) {
            world.pause(random);
            world.restartRouter(random.nextInt(2));
        }
        world.failures().work(random);
    }

    private void migrate() {
        Client client = world.client();
        for (int i = 0; i < 2; i++) {
            world.pause(random);
            try {
                admin(
                        client,
                        format(
                                "{moveChunk: '%s', find: {k: %d}, to: 'shard%d'}",
                                namespace, random.nextInt(ACCOUNTS), random.nextInt(3)));
            } catch (CommandException aborted) {
                assertThat(aborted.code()).isNotEqualTo(ErrorCode.INTERNAL_ERROR);
            }
        }
    }

    private void transact() {
        Client client = world.client();
        Client fallback = world.client();
        int session = random.nextInt();
        for (int round = 0; round < ROUNDS; round++) {
            world.pause(random);
            int from = random.nextInt(ACCOUNTS);
            int to = random.nextInt(ACCOUNTS);
            int amount = random.nextInt(5);
            List<Op> operations = new ArrayList<>();
            boolean committed = client.begin(fallback).after(accountsCreated).run(transaction -> {
                if (amount > 0) {
                    deposit(transaction, from, -amount, operations);
                    deposit(transaction, to, amount, operations);
                }
                if (amount < 3) {
                    // One range at a time, so that shards join late.
                    List<BsonDocument> all = new ArrayList<>();
                    for (int low = 0; low < ACCOUNTS; low += 3) {
                        all.addAll(find(
                                transaction,
                                format("{_id: {$lt: %d}, k: {$gte: %d, $lt: %d}}", ACCOUNTS, low, low + 3)));
                    }
                    checkTotal(all);
                    all.forEach(account -> operations.add(read(account)));
                }
            });
            world.story().tell(name + " " + committed + " " + operations);
            history.add(new ListHistory.Txn(
                    session, operations, committed ? Attempt.Outcome.COMMITTED : Attempt.Outcome.ABORTED));
            if (committed) {
                commits++;
                balances[from] -= amount;
                balances[to] += amount;
            }
        }
    }

    /** Even accounts keep their shard key, so they can be targeted. */
    private void deposit(SimulatedTransaction transaction, int id, int amount, List<Op> operations) {
        String filter = id % 2 == 0 ? format("{_id: %d, k: %d}", id, id) : format("{_id: %d}", id);
        List<BsonDocument> found = find(transaction, filter);
        assertThat(found).as("%s: %s", ANOMALY, filter).hasSize(1);
        operations.add(read(found.getFirst()));
        operations.add(new Op.Append(id, ++appended));
        var _ = transaction.statement(format(
                "{update: '%s', updates: [{q: %s, u: {$set: {balance: %d}, $push: {list: %d}}}]}",
                name, filter, number(found.getFirst(), "balance") + amount, appended));
    }

    private List<BsonDocument> find(SimulatedTransaction transaction, String filter) {
        return transaction
                .statement(format("{find: '%s', filter: %s}", name, filter))
                .getDocument("cursor")
                .getArray("firstBatch")
                .stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    /** Once one line of an order is visible, ordinary writes by predicate must find the others. */
    private void payOrder() {
        Client buyer = world.client();
        Client payer = world.client();
        AtomicBoolean ended = new AtomicBoolean();
        World.together(List.of(
                () -> {
                    var _ = buyer.begin(payer)
                            .run(transaction -> IntStream.of(0, 4, 8)
                                    .forEach(key -> transaction.statement(format(
                                            "{insert: '%s', documents: [{_id: %d, k: %d, order: 1}]}",
                                            name, 1_000 + key, key))));
                    ended.set(true);
                },
                () -> {
                    for (boolean last = false; !last; world.pause(random)) {
                        last = ended.get();
                        if (!payer.all(
                                        World.DATABASE,
                                        BsonDocument.parse(format("{find: '%s', filter: {k: 0, order: 1}}", name)))
                                .isEmpty()) {
                            write(
                                    payer,
                                    1,
                                    format(
                                            "{update: '%s', updates: [{q: {k: 8, order: 1}, u: {$set: {paid: 1}}, upsert: true}]}",
                                            name));
                            IntStream.of(4, 8, 0)
                                    .forEach(key -> write(
                                            payer,
                                            1,
                                            format(
                                                    "{delete: '%s', deletes: [{q: {k: %d, order: 1}, limit: 1}]}",
                                                    name, key)));
                            return;
                        }
                    }
                }));
    }

    private void readCausally() {
        Client client = world.client();
        for (int round = 0; round < ROUNDS; round++) {
            world.pause(random);
            checkTotal(accounts(client));
        }
    }

    private List<BsonDocument> accounts(Client client) {
        return client.all(
                World.DATABASE,
                BsonDocument.parse(format(
                        "{find: '%s', filter: {_id: {$lt: %d}}, sort: {_id: 1}, readConcern: {afterClusterTime: Timestamp(1, 1)}}",
                        name, ACCOUNTS)));
    }

    /** The filter matches several documents, so a retry that is not recognized would update a second one. */
    private void updateKeys() {
        Client client = world.client();
        for (int round = 0; round < ROUNDS; round++) {
            world.pause(random);
            String filter = round % 2 == 0 ? "{_id: {$in: [1, 3, 5, 7]}}" : "{_id: 3}";
            write(
                    client,
                    1,
                    format(
                            "{update: '%s', updates: [{q: %s, u: {$set: {k: %d}, $inc: {moves: 1}}}]}",
                            name, filter, random.nextInt(ACCOUNTS)));
        }
    }

    private void insertBatches() {
        Client client = world.client();
        for (int round = 0; round < 2; round++) {
            world.pause(random);
            insert(client, ACCOUNTS + round * BATCH, BATCH);
            write(
                    client,
                    1,
                    format(
                            "{update: '%s', updates: [{q: {k: 0, absent: true}, u: {$set: {k: 8}}, upsert: true}]}",
                            name));
        }
    }

    private BsonTimestamp insert(Client client, int first, int count) {
        return write(
                client,
                count,
                format(
                        "{insert: '%s', documents: %s}",
                        name,
                        IntStream.range(first, first + count)
                                .mapToObj(id -> format(
                                        "{_id: %d, k: %d, balance: 0, moves: 0, list: []}",
                                        id, first == 0 ? id : 3 * id % ACCOUNTS))
                                .toList()));
    }

    private static BsonTimestamp write(Client client, int expected, String command) {
        BsonDocument reply = client.write(World.DATABASE, BsonDocument.parse(command));
        assertThat(reply)
                .as("%s: %s", ANOMALY, command)
                .doesNotContainKey("writeErrors")
                .containsEntry("n", new BsonInt32(expected));
        return reply.getTimestamp("operationTime");
    }

    private void check(Client client) {
        List<BsonDocument> accounts = accounts(client);
        assertThat(accounts.stream()
                        .mapToInt(account -> number(account, "balance"))
                        .toArray())
                .as(ANOMALY)
                .isEqualTo(balances);
        assertThat(accounts.stream()
                        .mapToInt(account -> number(account, "moves"))
                        .sum())
                .as(ANOMALY)
                .isEqualTo(ROUNDS);
        assertThat(new ListHistory(
                                history,
                                accounts.stream().map(TransactionScenario::read).toList())
                        .anomalies())
                .as(ANOMALY)
                .isEmpty();
        assertThat(client.all(World.DATABASE, BsonDocument.parse(format("{find: '%s'}", name))))
                .as(ANOMALY)
                .hasSize(ACCOUNTS + 2 * (BATCH + 1));
    }

    private static void checkTotal(List<BsonDocument> accounts) {
        assertThat(accounts).as(ANOMALY).hasSize(ACCOUNTS);
        assertThat(accounts.stream()
                        .mapToInt(account -> number(account, "balance"))
                        .sum())
                .as("%s: %s", ANOMALY, accounts)
                .isZero();
    }

    private static Op read(BsonDocument account) {
        return new Op.Read(
                number(account, "_id"),
                account.getArray("list").stream()
                        .map(value -> value.asInt32().getValue())
                        .toList());
    }

    private static int number(BsonDocument document, String field) {
        return document.getInt32(field).getValue();
    }
}
