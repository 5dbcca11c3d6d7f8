package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.flag;
import static io.ostraka.router.monitor.Replies.problem;
import static io.ostraka.router.monitor.Replies.section;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.request.cluster.FindChunksRequest;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.RulesOfCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code clusterOverview}. It reports what it can reach when shards or config servers are down. Single use. */
@NullMarked
final class ClusterOverview {
    private static final long LOAD_MILLIS = 10_000;
    private static final long LIGHT_LOAD_MILLIS = 60_000;
    private static final int MAX_DIAGNOSED = 5;
    private static final int MAX_COLLECTIONS = 1_000;

    private final ClusterProbe probe;
    private final KeyRemedies remedies;
    private final RulesOfCluster rules;
    private final List<Document> problems = new ArrayList<>();
    private final Document reply = new Document("problems", problems);
    private final Map<ShardId, Document> shards = new TreeMap<>();
    private final Map<ShardId, ReplicaSetHealth> health = new TreeMap<>();

    ClusterOverview(ClusterProbe probe, KeyRemedies remedies, RulesOfCluster rules) {
        this.rules = rules;
        this.remedies = remedies;
        this.probe = probe;
    }

    Document build(String self) {
        probe.greet(probe.services.shards().cached());
        ReplicaSetHealth config = ReplicaSetHealth.of(probe, ShardId.CONFIG);
        boolean hasMetadata = config.primary().isPresent()
                && probe.services.config().mismatch().isEmpty()
                && config.problems().stream()
                        .noneMatch(found -> found.getString("code").equals("otherCluster"));
        List<ShardId> ids = hasMetadata ? probe.shards() : probe.shardsWithoutConfigPrimary();
        health.put(ShardId.CONFIG, config);
        for (ReplicaSetHealth set : probe.parallel(ids, id -> ReplicaSetHealth.of(probe, id))) {
            health.put(set.shard(), set);
            shards.put(set.shard(), new Document("shard", set.shard().name()).append("members", set.members()));
        }
        health.values().forEach(set -> problems.addAll(set.problems()));
        KeySamples load = KeySamples.collect(probe, ids, Optional.empty(), LOAD_MILLIS, 0);
        shards.forEach((id, shard) -> addRates(shard, load.ofShard(id)));
        Set<String> routers = new TreeSet<>(Set.of(self));
        List<Document> movements = new ArrayList<>(DataMovements.running(probe, health.values()));
        ClusterHosts hosts = new ClusterHosts(probe, health.values());
        if (hasMetadata) {
            hosts.load();
            addShardMetadata(movements);
            // A draining shard is meant to be idle, so the others are not hot by comparison.
            addCollections(
                    ids.stream()
                            .filter(id ->
                                    !Objects.requireNonNull(shards.get(id)).getBoolean("draining", false))
                            .toList(),
                    load,
                    section(probe.runOnConfig("admin", new Document(FindChunksRequest.COUNT_JUMBO, 1)), "counts"));
            addBalancer();
            CollectionFeatures.nameIndexes(
                    probe,
                    Stream.of(problems, movements, reply.getList("balancerDecisions", Document.class))
                            .flatMap(List::stream)
                            .toList());
        }
        routers.addAll(hasMetadata ? probe.routers() : probe.known.routers());
        HostKeys keys = new HostKeys(probe, probe.known.hosts().keySet());
        List<Document> described =
                probe.parallel(routers, host -> ReplicaSetHealth.member(probe, host, Optional.empty()));
        problems.addAll(0, hosts.addTo(reply, described));
        keys.addTo(described, self).ifPresent(problems::add);
        described.forEach(router -> problems.addAll(ReplicaSetHealth.reportedBy(router)));
        ReplicaSetHealth.mergeRepeated(problems);
        return reply.append("routers", described)
                .append("configServers", config.members())
                .append("shards", List.copyOf(shards.values()))
                .append("movements", movements)
                .append("rejections", ActiveRejections.list(probe, rules, routers))
                .append("unsampledMembers", load.unsampled());
    }

    private static Document addRates(Document target, KeySamples load) {
        return target.append("readsPerSecond", load.ofKind(false).perSecond())
                .append("writesPerSecond", load.ofKind(true).perSecond());
    }

    private void addShardMetadata(List<Document> movements) {
        for (BsonDocument stored : probe.find("shards", new Document())) {
            shards.getOrDefault(new ShardId(text(stored, "_id")), new Document())
                    .append("zones", stored.getArray("tags", new BsonArray()))
                    .append("draining", flag(stored, "draining"));
            if (flag(stored, "draining")) {
                movements.add(DataMovements.drain(probe, text(stored, "_id")));
            }
        }
        if (shards.isEmpty()) {
            problems.add(problem(
                    "noShards",
                    "The cluster has no shards",
                    "It cannot store data until you add one.",
                    "sh.addShard(\"SET/HOST:PORT\")"));
        }
    }

    private void addBalancer() {
        BsonDocument status = probe.runOnConfig("admin", new Document("balancerStatus", 1));
        boolean enabled = !text(status, "mode").equals("off");
        reply.append("balancerEnabled", enabled)
                .append(
                        "balancerDecisions",
                        Replies.list(status, "recentDecisions").stream()
                                .map(DataMovements::decision)
                                .toList());
        problems.addAll(BlockerProblems.of(status));
    }

    private record CollectionLoad(BsonDocument metadata, KeySamples load) {}

    private void addCollections(List<ShardId> ids, KeySamples total, BsonDocument jumbo) {
        Map<UUID, List<KeySamples.Window>> windows =
                total.windows().stream().collect(Collectors.groupingBy(KeySamples.Window::collection));
        List<BsonDocument> sharded = probe.shardedCollections();
        CollectionFeatures features = new CollectionFeatures(sharded);
        List<CollectionLoad> busiestFirst = sharded.stream()
                .map(stored -> new CollectionLoad(
                        stored,
                        new KeySamples(
                                total.start(),
                                total.end(),
                                windows.getOrDefault(stored.getBinary("uuid").asUuid(), List.of()),
                                List.of())))
                .sorted(Comparator.comparingDouble(
                        collection -> -collection.load().count()))
                .limit(MAX_COLLECTIONS)
                .toList();
        List<Document> collections = new ArrayList<>();
        // Missing samples would make the other shards look hot.
        boolean complete = ids.size() > 1
                && ids.stream()
                        .allMatch(id -> Objects.requireNonNull(health.get(id))
                                .primary()
                                .filter(host -> !total.unsampled().contains(host))
                                .isPresent());
        for (CollectionLoad collection : busiestFirst) {
            Namespace namespace = Namespace.parse(text(collection.metadata(), "_id"));
            BsonDocument key = section(collection.metadata(), "key");
            KeySamples load = collection.load();
            if (complete && collections.size() < MAX_DIAGNOSED) {
                diagnose(namespace, collection, ids);
            }
            long jumboChunks = Replies.number(jumbo, namespace.toString());
            if (jumboChunks > 0) {
                Document found = problem(
                                "jumboChunks",
                                namespace + " has " + jumboChunks
                                        + (jumboChunks == 1 ? " jumbo chunk" : " jumbo chunks"),
                                "One key value holds more than the chunk size, so its chunk cannot be split or balanced.",
                                HotSpots.refineCommand(namespace, key))
                        .append("ns", namespace.toString());
                problems.add(
                        collections.size() < MAX_DIAGNOSED
                                ? remedies.complete(found, probe.table(namespace), probe)
                                : found);
            }
            collections.add(addRates(new Document("ns", namespace.toString()).append("key", key), load)
                    .append(
                            "byShard",
                            load.windows().stream()
                                    .map(KeySamples.Window::shard)
                                    .distinct()
                                    .sorted()
                                    .map(id -> addRates(new Document("shard", id.name()), load.ofShard(id)))
                                    .toList()));
            collections.getLast().putAll(features.of(collection.metadata()));
        }
        reply.append("collections", collections);
    }

    private void diagnose(Namespace namespace, CollectionLoad collection, List<ShardId> ids) {
        BsonDocument key = section(collection.metadata(), "key");
        KeySamples counts = collection.load();
        // A few writes per second show a hot shard only over a longer time.
        if (!HotSpots.needsDiagnosis(counts, key, ids) && HotSpots.hasLightWrites(counts)) {
            counts = KeySamples.collect(
                            probe,
                            ids,
                            Optional.of(collection.metadata().getBinary("uuid").asUuid()),
                            LIGHT_LOAD_MILLIS,
                            0)
                    .ofKind(true);
        }
        if (HotSpots.needsDiagnosis(counts, key, ids)) {
            RoutingTable table = probe.table(namespace);
            HotSpots.diagnose(probe, table, ids, counts.end() - counts.start())
                    .map(found -> Set.of("hotRange", "hotColocatedValue").contains(found.getString("code"))
                            ? found
                            : remedies.complete(found, table, probe))
                    .ifPresent(found -> problems.add(found.append("ns", namespace.toString())));
        }
    }
}
