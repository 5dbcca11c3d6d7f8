package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.RulesOfCluster;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Implements the router commands whose replies the console shows. */
@NullMarked
public final class MonitorCommands {
    private static final int MAX_ATTEMPTS = 5;
    private static final int MAX_SHAPES = 50;
    private static final long MIN_SECONDS = 10;
    private static final long DEFAULT_SECONDS = 60;
    private static final long MAX_SECONDS = 86_400;

    private record ChunkMapRequest(Namespace namespace, Optional<Boolean> sizes) {
        static ChunkMapRequest parse(Fields fields) {
            return new ChunkMapRequest(
                    Namespace.parse(fields.ownString()), fields.value("sizes").map(_ -> fields.bool("sizes", false)));
        }
    }

    private final ClusterServices services;
    private final ClusterClient client;
    private final String host;
    private final TrafficRecorder traffic;
    private final KeyRemedies remedies;
    private final KnownProcesses known = new KnownProcesses();
    private final Supplier<Dispatcher> dispatcher;
    private final RulesOfCluster rules;

    public MonitorCommands(
            ClusterServices services,
            ClusterClient client,
            String host,
            Supplier<Dispatcher> dispatcher,
            RulesOfCluster rules) {
        this.dispatcher = dispatcher;
        this.rules = rules;
        traffic = new TrafficRecorder(services.clock());
        remedies = new KeyRemedies(dispatcher, services.clock());
        this.services = services;
        this.client = client;
        this.host = host;
    }

    public KeyRemedies remedies() {
        return remedies;
    }

    /** Sets the source of the cluster's hosts, each with the addresses at which it can have members. */
    public void useHosts(Supplier<Map<String, List<String>>> hosts) {
        known.useStoredHosts(hosts);
    }

    public TrafficRecorder traffic() {
        return traffic;
    }

    static long seconds(String command, Fields fields) {
        long seconds = fields.wholeNumber("seconds", DEFAULT_SECONDS);
        if (seconds < MIN_SECONDS || seconds > MAX_SECONDS) {
            throw ErrorCode.BAD_VALUE.because(
                    "%s: seconds must be from %d to %d, not %d", command, MIN_SECONDS, MAX_SECONDS, seconds);
        }
        return seconds;
    }

    public List<Command<?>> all() {
        return List.of(
                traffic.costs.tenants.command(),
                ActiveRejections.command(rules),
                command(
                        DiagnosticSpecs.CLUSTER_TRAFFIC.withParser(ClusterTraffic::parse),
                        (request, probe) -> request.build(traffic, probe, host)),
                command(
                        DiagnosticSpecs.CLUSTER_OVERVIEW.withParser(Fields::own),
                        (_, probe) -> new ClusterOverview(probe, remedies, rules).build(host)),
                command(
                        DiagnosticSpecs.CLUSTER_OPERATIONS.withParser(Fields::own),
                        (_, probe) -> ClusterOperations.build(probe, host)),
                command(
                        DiagnosticSpecs.CLUSTER_RESOURCES.withParser(fields -> seconds("clusterResources", fields)),
                        (seconds, probe) -> ClusterResources.build(probe, host, seconds)),
                command(
                        DiagnosticSpecs.LIST_DIRECT_SHARD_CLIENTS.withParser(Fields::own),
                        (_, probe) -> new DirectShardAccess(probe).listClients()),
                command(
                        DiagnosticSpecs.CHUNK_MAP.withParser(ChunkMapRequest::parse),
                        (request, probe) ->
                                new ChunkMap(probe, probe.requireSharded(request.namespace())).build(request.sizes())),
                command(
                        DiagnosticSpecs.KEY_HEAT_MAP.withParser(HeatMap.Request::parse),
                        (request, probe) ->
                                new HeatMap(probe, probe.requireSharded(request.namespace()), request).build()),
                command(
                        DiagnosticSpecs.ERASURE_STATUS.withParser(Fields::own),
                        (_, probe) -> ErasureStatus.collect(probe, host).toDocument()),
                command(
                        DiagnosticSpecs.ZONE_VIOLATIONS.withParser(Fields::own),
                        (_, probe) -> ErasureStatus.collect(probe, host)
                                .withoutErasedHistory(services.config()
                                        .ask(
                                                new BsonDocument(
                                                        ShardingSpecs.ZONE_VIOLATIONS_ON_CONFIG, new BsonInt64(1)),
                                                probe.operation))),
                command(
                        DiagnosticSpecs.TENANT_STATS.withParser(TenantStats.Request::parse),
                        (request, probe) ->
                                new TenantStats(probe, dispatcher.get()).build(request, rules.tenants(), host)),
                command(
                        DiagnosticSpecs.BROADCAST_QUERIES.withParser(fields -> fields.bool("local", false)),
                        this::broadcasts));
    }

    /** Retries when the metadata changes between two reads. */
    private <R> Command<R> command(CommandSpec<R> spec, BiFunction<R, ClusterProbe, Document> handler) {
        return spec.handle((request, operation) -> {
            ClusterProbe probe = new ClusterProbe(services, client, known, operation);
            for (int attempt = 1; ; attempt++) {
                try {
                    return handler.apply(request, probe).toBsonDocument();
                } catch (CommandException error) {
                    if (attempt == MAX_ATTEMPTS
                            || (error.code() != ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS
                                    && error.code() != ErrorCode.NAMESPACE_NOT_SHARDED)) {
                        throw error;
                    }
                }
            }
        });
    }

    private Document broadcasts(boolean local, ClusterProbe probe) {
        List<BsonDocument> shapes = new ArrayList<>(
                services.gather().broadcasts().shapes().recent(services.clock().nanos()));
        if (local) {
            return new Document("shapes", shapes);
        }
        probe.parallel(
                        probe.otherRouters(host),
                        router ->
                                probe.call(router, "admin", new Document("broadcastQueries", 1).append("local", true)))
                .forEach(reply -> reply.ifPresent(found -> shapes.addAll(list(found, "shapes"))));
        Map<String, BsonDocument> collections = probe.shardedCollections().stream()
                .collect(Collectors.toMap(stored -> text(stored, "_id"), stored -> stored));
        List<BsonDocument> current = new ArrayList<>();
        for (BsonDocument shape : shapes) {
            BsonDocument collection = collections.get(text(shape, "ns"));
            // Shapes from before a change of the shard key no longer apply.
            if (collection != null
                    && Objects.equals(shape.remove("timestamp"), collection.get("timestamp"))
                    && !BroadcastRemedies.isIndexed(shape, collection)) {
                current.add(shape);
            }
        }
        List<BsonDocument> listed = costliest(current);
        BroadcastRemedies remedy = new BroadcastRemedies(probe);
        listed.forEach(remedy::addTo);
        return new Document("shapes", listed);
    }

    /** Adds up equal shapes, and returns those that took the most time. */
    static List<BsonDocument> costliest(List<BsonDocument> shapes) {
        Map<List<String>, BsonDocument> merged = new HashMap<>();
        shapes.forEach(shape -> merged.merge(
                List.of(
                        text(shape, "ns"),
                        text(shape, "command"),
                        text(shape, "filter"),
                        text(shape, "queryShapeHash")),
                shape,
                MonitorCommands::sum));
        return merged.values().stream()
                .sorted(Comparator.comparingLong(shape -> -number(shape, "totalMicros")))
                .limit(MAX_SHAPES)
                .toList();
    }

    private static BsonDocument sum(BsonDocument first, BsonDocument second) {
        List.of("count", "totalMicros")
                .forEach(name -> first.put(name, new BsonInt64(number(first, name) + number(second, name))));
        if (second.containsKey("maxMicros")) {
            first.put("maxMicros", new BsonInt64(Math.max(number(first, "maxMicros"), number(second, "maxMicros"))));
        }
        for (String name : first.containsKey("counts") ? List.of("counts", "micros") : List.<String>of()) {
            BsonArray total = first.getArray(name);
            for (int i = 0; i < total.size(); i++) {
                total.set(
                        i,
                        new BsonInt64(total.get(i).asNumber().longValue()
                                + second.getArray(name).get(i).asNumber().longValue()));
            }
        }
        return first;
    }
}
