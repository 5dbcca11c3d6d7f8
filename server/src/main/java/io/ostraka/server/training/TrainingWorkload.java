package io.ostraka.server.training;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Sends common requests to a router and to unsharded replica sets at the same time. */
@NullMarked
public final class TrainingWorkload {

    private static final int ROUTER_CLIENTS = 7;
    /** Further clients send only cheap requests. Without them, a router would get too few to compile its code. */
    private static final int MIXED_CLIENTS = 3;

    private static final int DIRECT_CLIENTS = 2;
    private static final int TRANSACTION_EVERY = 8;
    private static final int MAINTENANCE_EVERY = 200;
    private static final int RECONNECT_EVERY = 50;

    private static final String HANDSHAKE =
            "{hello: 1, helloOk: true, client: {driver: {name: 'training', version: '1'}}}";
    private static final List<String> ROUTED = List.of("plain", "byId", "byId", "byAccount", "byAccount");
    private static final List<String> DIRECT = List.of("plain");
    private static final BsonDocument TRANSFER =
            BsonDocument.parse("{update: '#collection', updates: [{q: {_id: '#id'}, u: {$inc: {version: 1}}}]}");
    private static final BsonDocument COMMIT = BsonDocument.parse("{commitTransaction: 1, $db: 'admin'}");

    private final Map<String, String> errors = new ConcurrentHashMap<>();

    private TrainingWorkload() {}

    /**
     * Runs each client while {@code proceed} accepts its round number.
     *
     * @param router the router of a cluster with the shards {@code shard0} and {@code shard1}
     * @return the last error reply to each command that failed
     */
    public static Map<String, String> run(String router, List<String> primaries, IntPredicate proceed) {
        TrainingWorkload workload = new TrainingWorkload();
        List<CompletableFuture<Void>> clients = new ArrayList<>();
        workload.start(router, ROUTED, ROUTER_CLIENTS, proceed, clients);
        primaries.forEach(primary -> workload.start(primary, DIRECT, DIRECT_CLIENTS, proceed, clients));
        clients.forEach(CompletableFuture::join);
        return workload.errors;
    }

    /** Initiates a replica set and returns its primary. */
    public static String initiate(String name, List<String> hosts) {
        List<String> members = hosts.stream()
                .map(host -> "{_id: " + hosts.indexOf(host) + ", host: '" + host + "'}")
                .toList();
        try (TrainingConnection connection = new TrainingConnection(hosts.getFirst(), new UUID(2, 0))) {
            RawDocument reply = connection.run(BsonDocument.parse(
                    "{replSetInitiate: {_id: '" + name + "', members: " + members + "}, $db: 'admin'}"));
            for (int attempt = 0; attempt < 600; attempt++) {
                if (connection.run(BsonDocument.parse("{hello: 1}")).get("primary") instanceof BsonString primary) {
                    return primary.getValue();
                }
                Clock.SYSTEM.pause(Duration.ofMillis(50).toNanos());
            }
            throw new IOException("The replica set elected no primary after " + reply);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void start(
            String address,
            List<String> collections,
            int count,
            IntPredicate proceed,
            List<CompletableFuture<Void>> clients) {
        CompletableFuture<Void> prepared =
                spawn(address, -1, collections, (connection, requests) -> prepare(connection, requests, collections));
        for (int i = 0; i < count; i++) {
            int number = i;
            clients.add(prepared.thenCompose(_ -> spawn(address, number, collections, (connection, requests) -> {
                for (int round = 1; proceed.test(round); round++) {
                    send(connection, number < MIXED_CLIENTS ? requests.next() : requests.nextCommon());
                    if (number < MIXED_CLIENTS && round % TRANSACTION_EVERY == 0) {
                        connection.transact(List.of(requests.fill(TRANSFER), requests.fill(TRANSFER), COMMIT.clone()));
                    }
                    if (number > 0 && round % RECONNECT_EVERY == 0) {
                        connection.reconnect();
                        send(connection, HANDSHAKE);
                    }
                    if (number == 0 && round % MAINTENANCE_EVERY == 0) {
                        maintain(connection, collections, round / MAINTENANCE_EVERY);
                    }
                }
                if (number == 0) {
                    for (BsonDocument request : requests.singles()) {
                        send(connection, request);
                    }
                }
            })));
        }
    }

    private interface Client {
        void run(TrainingConnection connection, TrainingRequests requests) throws IOException;
    }

    private static CompletableFuture<Void> spawn(String address, int number, List<String> collections, Client client) {
        return CompletableFuture.runAsync(
                () -> {
                    try (TrainingConnection connection = new TrainingConnection(address, new UUID(1, number))) {
                        client.run(connection, new TrainingRequests(new SplittableRandom(number), number, collections));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                Thread.ofPlatform().name("training")::start);
    }

    private void prepare(TrainingConnection connection, TrainingRequests requests, List<String> collections)
            throws IOException {
        send(connection, HANDSHAKE);
        // The mongo image creates its root user before the first start.
        send(connection, "{createUser: 'training', pwd: 'training', roles: ['read']}");
        send(connection, "{usersInfo: 'training'}");
        List<String> loaded = new ArrayList<>(collections.stream().distinct().toList());
        if (collections.equals(ROUTED)) {
            send(connection, "{balancerStop: 1, $db: 'admin'}");
            send(connection, "{enableSharding: 'training', primaryShard: 'shard0', $db: 'admin'}");
            send(connection, "{shardCollection: 'training.byId', key: {_id: 'hashed'}, $db: 'admin'}");
            send(connection, "{shardCollection: 'training.byAccount', key: {account: 'hashed'}, $db: 'admin'}");
            send(connection, "{shardCollection: 'training.totals', key: {_id: 'hashed'}, $db: 'admin'}");
            send(connection, "{shardCollection: 'training.moved', key: {_id: 1}, $db: 'admin'}");
        }
        loaded.add("moved");
        for (String name : loaded) {
            send(
                    connection,
                    "{createIndexes: '" + name
                            + "', indexes: [{key: {account: 1, at: -1}, name: 'account'}, {key: {amount: 1}, name: 'amount'}]}");
            send(
                    connection,
                    BsonDocument.parse("{insert: '" + name + "', ordered: false}")
                            .append(
                                    "documents",
                                    TrainingRequests.array(TrainingRequests.DOCUMENTS, requests::document)));
        }
        send(
                connection,
                "{create: 'summaries', viewOn: '" + collections.getLast()
                        + "', pipeline: [{$project: {amount: 1, lines: {$size: '$lines'}}}]}");
        send(connection, "{create: 'series', timeseries: {timeField: 'at', metaField: 'source'}}");
        // Fewer measurements would not be sealed into blocks.
        send(
                connection,
                BsonDocument.parse("{insert: 'series', ordered: false}")
                        .append(
                                "documents",
                                TrainingRequests.array(3 * TrainingRequests.DOCUMENTS, _ -> requests.measurement())));
        send(connection, "{createIndexes: 'counters', indexes: [{key: {name: 1}, name: 'name', unique: true}]}");
        send(
                connection,
                "{createIndexes: 'places', indexes: [{key: {at: '2dsphere'}, name: 'at'}, {key: {name: 'text'}, name: 'name'}]}");

        send(
                connection,
                BsonDocument.parse("{insert: 'places'}")
                        .append(
                                "documents",
                                TrainingRequests.array(TrainingRequests.DOCUMENTS, _ -> requests.place())));
        send(
                connection,
                "{create: 'validated', validator: {$jsonSchema: {required: ['state'], properties: {amount: {bsonType: 'int', minimum: 0}, lines: {items: {required: ['product']}}}}}}");
        send(
                connection,
                "{createIndexes: 'validated', indexes: [{key: {labels: 1}, name: 'labels'}, {key: {name: 1, at: 1}, name: 'name'}]}");
    }

    /** Builds an index, writes pipeline output and migrates a chunk. */
    private void maintain(TrainingConnection connection, List<String> collections, int turn) throws IOException {
        send(connection, "{createIndexes: 'moved', indexes: [{key: {state: 1, amount: -1}, name: 'built'}]}");
        send(connection, "{dropIndexes: 'moved', index: 'built'}");
        send(connection, "{aggregate: 'moved', pipeline: [{$limit: 1500}, {$out: 'copy'}], cursor: {}}");
        send(
                connection,
                "{aggregate: 'moved', pipeline: [{$group: {_id: '$account', n: {$sum: " + turn
                        + "}}}, {$merge: 'totals'}], cursor: {}}");
        if (collections.equals(ROUTED)) {
            migrate(connection, turn);
        }
    }

    private void migrate(TrainingConnection connection, int turn) throws IOException {
        send(
                connection,
                "{moveRange: 'training.moved', min: {_id: {$minKey: 1}}, max: {_id: {$maxKey: 1}}, " + "toShard: 'shard"
                        + turn % 2 + "', waitForDelete: true, $db: 'admin'}");
    }

    private void send(TrainingConnection connection, String command) throws IOException {
        send(connection, BsonDocument.parse(command));
    }

    private void send(TrainingConnection connection, BsonDocument command) throws IOException {
        RawDocument reply = connection.run(command);
        if (reply.find("errmsg") != null || reply.find("writeErrors") != null) {
            errors.put(command.getFirstKey(), reply.toString());
        }
    }
}
