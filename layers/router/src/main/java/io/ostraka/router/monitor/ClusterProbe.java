package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.flag;
import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.request.cluster.FindChunksRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.routing.Routing;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Sends the requests of one monitoring command. A process that failed to reply is not asked again. Thread-safe. */
@NullMarked
final class ClusterProbe {
    private static final long MEMBER_TIMEOUT_MILLIS = 2_000;
    private static final long CONFIG_TIMEOUT_MILLIS = 5_000;
    private static final long SECONDARY_TIMEOUT_MILLIS = 1_000;

    final ClusterServices services;
    final Operation operation;
    final KnownProcesses known;
    private final ClusterClient client;
    private final Map<String, BsonDocument> greetings = new ConcurrentHashMap<>();
    private final Map<String, String> failures = new ConcurrentHashMap<>();

    ClusterProbe(ClusterServices services, ClusterClient client, Operation operation) {
        this(services, client, new KnownProcesses(), operation);
    }

    ClusterProbe(ClusterServices services, ClusterClient client, KnownProcesses known, Operation operation) {
        this.known = known;
        this.services = services;
        this.client = client;
        this.operation = operation;
    }

    Operation limited(long millis) {
        return operation.task(operation.command(), operation.deadline().atMost(millis));
    }

    Optional<BsonDocument> call(String host, String database, Document command) {
        return call(host, database, command, MEMBER_TIMEOUT_MILLIS);
    }

    Optional<BsonDocument> call(String host, String database, Document command, long timeoutMillis) {
        if (failures.containsKey(host)) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    client.run(host, database, RawDocument.of(command.toBsonDocument()), limited(timeoutMillis))
                            .toBson());
        } catch (CommandException error) {
            operation.checkAlive();
            if (error.code().kind() != ErrorCode.Kind.USER || error.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                failures.put(host, String.valueOf(error.getMessage()));
            }
            return Optional.empty();
        }
    }

    /** Runs an administrative command whose failure does not mark the process as down. */
    Optional<BsonDocument> tryCall(String host, Document command) {
        if (failures.containsKey(host)) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    client.run(host, "admin", RawDocument.of(command.toBsonDocument()), limited(MEMBER_TIMEOUT_MILLIS))
                            .toBson());
        } catch (CommandException error) {
            operation.checkAlive();
            return Optional.empty();
        }
    }

    ClusterKey key() {
        return client.key();
    }

    String failure(String host) {
        return failures.getOrDefault(host, "The request was rejected");
    }

    <T, R> List<R> parallel(Collection<T> inputs, Function<T, R> task) {
        return services.threads()
                .all(inputs.stream()
                        .<Callable<R>>map(input -> () -> task.apply(input))
                        .toList());
    }

    List<ShardId> shards() {
        return services.shards().all(limited(CONFIG_TIMEOUT_MILLIS));
    }

    /** Returns the cached shards. A router that has none asks any config server for them. */
    List<ShardId> shardsWithoutConfigPrimary() {
        try {
            return services.shards().known(limited(SECONDARY_TIMEOUT_MILLIS));
        } catch (CommandException unavailable) {
            operation.checkAlive();
            return List.of();
        }
    }

    /** Greets the known routers, the config servers and some shards at once, so that all frozen ones cost one timeout together. */
    void greet(Collection<ShardId> shards) {
        Set<String> addresses = known.routers();
        addresses.addAll(services.config().set().hosts());
        for (ShardId shard : shards) {
            services.shards().lastKnown(shard).ifPresent(set -> addresses.addAll(set.hosts()));
        }
        List<String> ordered = List.copyOf(addresses);
        List<Optional<BsonDocument>> replies = parallel(ordered, this::hello);
        for (int i = 0; i < ordered.size(); i++) {
            String address = ordered.get(i);
            replies.get(i).ifPresent(reply -> greetings.put(address, reply));
        }
    }

    private Optional<BsonDocument> hello(String host) {
        BsonDocument greeting = greetings.get(host);
        return greeting != null ? Optional.of(greeting) : call(host, "admin", new Document("hello", 1));
    }

    List<String> hosts(ShardId shard) {
        return services.shards().get(shard, limited(CONFIG_TIMEOUT_MILLIS)).hosts();
    }

    Optional<String> primary(ShardId shard) {
        return parallel(
                        hosts(shard),
                        host -> hello(host)
                                .filter(hello -> flag(hello, "isWritablePrimary"))
                                .map(_ -> host))
                .stream()
                .flatMap(Optional::stream)
                .findFirst();
    }

    BsonDocument runOnConfig(String database, Document command) {
        return services.config()
                .run(database, RawDocument.of(command.toBsonDocument()), true, limited(CONFIG_TIMEOUT_MILLIS))
                .toBson();
    }

    List<BsonDocument> find(String collection, Document filter) {
        return read(new Document("find", collection).append("filter", filter));
    }

    /** Reads all results of a query on the {@code config} database. */
    List<BsonDocument> read(Document query) {
        Operation limited = limited(CONFIG_TIMEOUT_MILLIS);
        List<BsonDocument> documents = new ArrayList<>();
        ShardCursor.onConfig(services.config(), "config", RawDocument.of(query.toBsonDocument()), limited)
                .forEach(limited, document -> documents.add(document.toBson()));
        return documents;
    }

    long count(String collection, Document filter) {
        return number(runOnConfig("config", new Document("count", collection).append("query", filter)), "n");
    }

    /** Omits the entries of global indexes, whose shard key no user can change. */
    List<BsonDocument> shardedCollections() {
        return find("collections", new Document("unsplittable", new Document("$ne", true))).stream()
                .filter(stored -> !GlobalIndex.holdsEntries(Namespace.parse(text(stored, "_id"))))
                .toList();
    }

    /** Returns the routers that pinged in the last minute, and those of all hosts. */
    Set<String> routers() {
        Document recent = new Document("$gt", new BsonDateTime(services.clock().wallMillis() - 60_000));
        known.rememberRouters(find("mongos", new Document("ping", recent)).stream()
                .map(router -> text(router, "_id"))
                .toList());
        return known.routers();
    }

    /** Returns the routers besides this one. Without a config server primary, they are those that were last known. */
    List<String> otherRouters(String self) {
        greet(List.of());
        Set<String> routers = primary(ShardId.CONFIG).isPresent() ? routers() : known.routers();
        routers.remove(self);
        return List.copyOf(routers);
    }

    /** Returns the table of a collection that a user has named, and tells a missing collection from an unsharded one. */
    RoutingTable requireSharded(Namespace namespace) {
        Routing routing = services.cache().latest(namespace, limited(CONFIG_TIMEOUT_MILLIS));
        if (routing.isNowhere() || (routing.table().isEmpty() && isAbsent(namespace, routing.primary()))) {
            throw ErrorCode.NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist", namespace);
        }
        return table(namespace, routing);
    }

    /** Returns false if the shard does not reply. */
    private boolean isAbsent(Namespace namespace, ShardId shard) {
        Document request = new Document("listCollections", 1)
                .append("filter", new Document("name", namespace.collection()))
                .append("nameOnly", true);
        Optional<BsonDocument> reply = primary(shard).flatMap(host -> call(host, namespace.database(), request));
        return reply.isPresent()
                && Replies.list(Replies.section(reply.get(), "cursor"), "firstBatch")
                        .isEmpty();
    }

    RoutingTable table(Namespace namespace) {
        return table(namespace, services.cache().latest(namespace, limited(CONFIG_TIMEOUT_MILLIS)));
    }

    private static RoutingTable table(Namespace namespace, Routing routing) {
        return routing.table()
                .filter(_ -> routing.isSharded())
                .orElseThrow(
                        () -> ErrorCode.NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace));
    }

    List<BsonDocument> chunks(FindChunksRequest request) {
        return Replies.list(runOnConfig("admin", request.toDocument()), "chunks");
    }
}
