package io.ostraka.backup.restore;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.sharding.state.StoredRows;
import io.ostraka.sharding.zones.BoundZones;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * What a cluster's config data says about the places of its shards, at the time of a restore.
 *
 * @param shards by the name of their replica set
 * @param boundZones the zones whose shards may be only on hosts that name them
 * @param localities those of the original hosts
 */
@NullMarked
record RestoredCatalog(Map<String, ShardRow> shards, Set<String> boundZones, Set<String> localities) {
    static final RestoredCatalog EMPTY = new RestoredCatalog(Map.of(), Set.of(), Set.of());

    static RestoredCatalog read(Snapshot config) {
        Map<String, ShardRow> shards = new LinkedHashMap<>();
        for (BsonDocument document : documents(config, ClusterCatalog.SHARDS)) {
            ShardRow shard = ShardRow.of(document);
            shards.put(shard.set(), shard);
        }
        List<BsonDocument> hosts = documents(config, HostRow.COLLECTION);
        Set<String> localities = new TreeSet<>();
        for (BsonDocument host : hosts) {
            localities.add(host.getString("locality").getValue());
        }
        localities.remove("");
        return new RestoredCatalog(shards, BoundZones.of(documents(config, BoundZones.COLLECTION), hosts), localities);
    }

    private static List<BsonDocument> documents(Snapshot config, String collection) {
        return StoredRows.all(config, new Namespace("config", collection));
    }

    Set<String> zonesOf(String replicaSet) {
        ShardRow shard = shards.get(replicaSet);
        return shard == null ? Set.of() : shard.tags();
    }

    /** Whether a replica set is a shard that is meant to stay. */
    boolean isLastingShard(String replicaSet) {
        ShardRow shard = shards.get(replicaSet);
        return shard != null && !shard.draining();
    }
}
