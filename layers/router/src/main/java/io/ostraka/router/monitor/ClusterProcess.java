package io.ostraka.router.monitor;

import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A router, or a member of a shard or of the config servers. */
@NullMarked
record ClusterProcess(String host, Optional<ShardId> shard, boolean primary) {
    /** Lists the processes. While the config servers have no primary, it lists those that this router knows. */
    static List<ClusterProcess> all(ClusterProbe probe, String self) {
        probe.greet(probe.services.shards().cached());
        boolean hasMetadata = probe.primary(ShardId.CONFIG).isPresent();
        Set<String> routers = new TreeSet<>(Set.of(self));
        Set<ShardId> shards = new TreeSet<>(Set.of(ShardId.CONFIG));
        shards.addAll(hasMetadata ? probe.shards() : probe.shardsWithoutConfigPrimary());
        routers.addAll(hasMetadata ? probe.routers() : probe.known.routers());
        List<ClusterProcess> all = new ArrayList<>();
        routers.forEach(host -> all.add(new ClusterProcess(host, Optional.empty(), false)));
        probe.parallel(shards, shard -> members(probe, shard)).forEach(all::addAll);
        return all;
    }

    private static List<ClusterProcess> members(ClusterProbe probe, ShardId shard) {
        Optional<String> primary = probe.primary(shard);
        return ReplicaSetHealth.hosts(probe, shard, primary).stream()
                .map(host -> new ClusterProcess(host, Optional.of(shard), primary.equals(Optional.of(host))))
                .toList();
    }

    Document toDocument() {
        Document document = new Document("host", host);
        shard.ifPresent(id -> document.append("shard", id.name()));
        return document;
    }
}
