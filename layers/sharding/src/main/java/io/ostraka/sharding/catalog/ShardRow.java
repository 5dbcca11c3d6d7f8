package io.ostraka.sharding.catalog;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.zones.ZoneRule;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;

/**
 * A row of {@code config.shards}.
 *
 * @param id the shard's name
 * @param set the name of its replica set
 * @param hosts its members, {@code host:port}
 * @param draining whether it is being removed
 * @param document the row as stored, with tags and whatever else it holds
 */
public record ShardRow(ShardId id, String set, List<String> hosts, boolean draining, BsonDocument document) {
    private static final String DEDICATED_TO = "dedicatedTo";

    public static ShardRow create(ShardId id, String set, List<String> hosts, BsonTimestamp topologyTime) {
        return of(new BsonDocument("_id", new BsonString(id.name()))
                .append("host", new BsonString(set + "/" + String.join(",", hosts)))
                .append("state", new BsonInt32(1))
                .append("topologyTime", topologyTime)
                .append("replSetConfigVersion", new BsonInt64(-1)));
    }

    public static ShardRow of(BsonDocument row) {
        String host = row.getString("host").getValue();
        int slash = host.indexOf('/');
        return new ShardRow(
                new ShardId(row.getString("_id").getValue()),
                host.substring(0, slash),
                Arrays.asList(host.substring(slash + 1).split(",")),
                row.getBoolean("draining", BsonBoolean.FALSE).getValue(),
                row);
    }

    /** The replica set that this shard is bound to. Empty until it has reported to config servers that record it. */
    public Optional<ObjectId> replicaSetId() {
        return Optional.ofNullable(document.get("replicaSetId"))
                .map(id -> id.asObjectId().getValue());
    }

    /** The cluster time at which the shard was added. */
    public BsonTimestamp topologyTime() {
        return document.getTimestamp("topologyTime", new BsonTimestamp());
    }

    /** The version of the replica set configuration from which the hosts were taken, or -1. */
    public long configVersion() {
        return document.getNumber("replSetConfigVersion", new BsonInt64(-1)).longValue();
    }

    public ShardRow boundTo(Optional<ObjectId> replicaSetId, long configVersion) {
        BsonDocument row = document.clone().append("replSetConfigVersion", new BsonInt64(configVersion));
        replicaSetId.ifPresentOrElse(
                value -> row.put("replicaSetId", new BsonObjectId(value)), () -> row.remove("replicaSetId"));
        return of(row);
    }

    /** Returns this shard at other addresses, not yet bound to the replica set there. */
    public ShardRow at(List<String> newHosts) {
        BsonDocument row = document.clone();
        row.put("host", new BsonString(set + "/" + String.join(",", newHosts)));
        return of(row).boundTo(Optional.empty(), -1);
    }

    /** Returns the zones whose data it takes. For a dedicated shard, that is only its tenant's zone. */
    public Set<String> zones() {
        return dedicatedZone().map(Set::of).orElseGet(this::tags);
    }

    /** Returns all zones that it was added to. */
    public Set<String> tags() {
        Set<String> zones = new TreeSet<>();
        document.getArray("tags", new BsonArray())
                .forEach(tag -> zones.add(tag.asString().getValue()));
        return zones;
    }

    /** Whether it may receive the data of a zone, or data that has none. */
    public boolean takes(Optional<String> zone) {
        return !draining && mayHold(zone.map(List::of).orElse(List.of()));
    }

    /** Whether data of these zones may be on it, even if it is draining. */
    public boolean mayHold(List<String> dataZones) {
        return ZoneRule.allows(dataZones, ZoneRule.shard(zones(), isDedicated()));
    }

    /** Whether the history and the files of a zone's former data may be on it. A dedication does not matter for those. */
    public boolean mayKeepHistory(String zone) {
        return ZoneRule.allows(List.of(zone), ZoneRule.shard(tags(), false));
    }

    public Optional<String> dedicatedZone() {
        return isDedicated()
                ? Optional.of(
                        document.getDocument(DEDICATED_TO).getString("zone").getValue())
                : Optional.empty();
    }

    public boolean isDedicated() {
        return document.containsKey(DEDICATED_TO);
    }

    public boolean isDedicatedTo(Tenant tenant) {
        return isDedicated() && Tenant.parse(document.getDocument(DEDICATED_TO)).equals(tenant);
    }

    public ShardRow dedicatedTo(Tenant tenant, String zone) {
        Set<String> tags = tags();
        tags.add(zone);
        return of(withTags(tags).append(DEDICATED_TO, tenant.toBson().append("zone", new BsonString(zone))));
    }

    /** Returns this shard without its dedication. */
    public ShardRow released() {
        Set<String> tags = tags();
        dedicatedZone().ifPresent(tags::remove);
        BsonDocument row = withTags(tags);
        row.remove(DEDICATED_TO);
        return of(row);
    }

    private BsonDocument withTags(Set<String> tags) {
        return document.clone()
                .append("tags", new BsonArray(tags.stream().map(BsonString::new).toList()));
    }

    public void checkNotDedicated() {
        if (isDedicated()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Shard '%s' is dedicated to one tenant. Choose another shard, or run releaseTenant.", id);
        }
    }

    public void checkNotDraining() {
        if (draining) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Shard '%s' is draining and cannot receive data. Choose another shard, or run stopShardDraining.",
                    id);
        }
    }

    /** The same shard, to be emptied or not any more. */
    public ShardRow draining(boolean is) {
        BsonDocument row = document.clone();
        if (is) {
            row.put("draining", BsonBoolean.TRUE);
        } else {
            row.remove("draining");
        }
        return of(row);
    }

    /** {@code set/host:port,host:port}. */
    public String connectionString() {
        return document.getString("host").getValue();
    }
}
