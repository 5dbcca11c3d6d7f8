package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.zones.ZoneRule;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Where the documents of moved tenants may be written in one collection on one shard. Immutable.
 *
 * <p>A sharded collection accepts them only in a range of their zone. The balancer may still have to move that range, and may
 * move any other one out of the zone.
 */
@NullMarked
public final class TenantRules {
    /** {@code {_configsvrGetTenantRules: "db.coll", shard}} returns {@link #toBson}. */
    public static final String GET = "_configsvrGetTenantRules";

    /** {@code {_shardsvrTenantVersions: versions}} delivers them before the next cluster check. */
    public static final String PUSH = "_shardsvrTenantVersions";

    /** The field of a cluster check's reply with {@code {time, databases: {NAME: version}}}, for those with moved tenants. */
    public static final String VERSIONS = "tenantVersions";

    public static final TenantRules NONE = new TenantRules("", "", Map.of(), null, Map.of());

    private record Range(KeyRange keys, String zone) {}

    private final String database;
    private final String field;
    private final TenantFields fields;
    private final Map<Tenant, String> zones;
    private final @Nullable ShardKey key;
    private final NavigableMap<byte[], Range> ranges = new TreeMap<>(Arrays::compareUnsigned);

    /**
     * @param zones those of the tenants that are restricted here
     * @param key null for an unsharded collection, which accepts none of those tenants
     * @param ranges the collection's zone ranges
     */
    public TenantRules(
            String database,
            String field,
            Map<Tenant, String> zones,
            @Nullable ShardKey key,
            Map<KeyRange, String> ranges) {
        this.database = database;
        this.field = field;
        this.zones = Map.copyOf(zones);
        this.key = key;
        fields = new TenantFields(Map.of(database, field));
        ranges.forEach((keys, zone) -> this.ranges.put(keys.min(), new Range(keys, zone)));
    }

    /** Returns the zone of a document's tenant, if the document would be outside it. */
    public Optional<String> violatedZone(RawDocument document) {
        Tenant tenant = zones.isEmpty()
                ? null
                : fields.tenantOfDocument(database, document).orElse(null);
        String zone = tenant == null ? null : zones.get(tenant);
        if (zone == null) {
            return Optional.empty();
        }
        return ZoneRule.allows(List.of(zone), ZoneRule.shard(zonesOfKey(document), false))
                ? Optional.empty()
                : Optional.of(zone);
    }

    /** Returns the zones that a shard with the document's chunk is certain to have, once the balancer has finished. */
    private Set<String> zonesOfKey(RawDocument document) {
        if (key == null) {
            return Set.of();
        }
        byte[] bytes = key.keyOfStored(document);
        Map.Entry<byte[], Range> below = ranges.floorEntry(bytes);
        return below != null && below.getValue().keys().contains(bytes)
                ? Set.of(below.getValue().zone())
                : Set.of();
    }

    /** Returns what an operator can do about a violation. It names no value of the document. */
    public String remedy() {
        int position = key == null ? -1 : key.fields().indexOf(field);
        if (key == null || position < 0) {
            return "Shard the collection by a key that starts with '" + field
                    + "', or repeat moveTenant with the collection in skip.";
        }
        if (position == 0) {
            return "Repeat moveTenant.";
        }
        return "Repeat moveTenant with prefixes: [{"
                + String.join(": VALUE, ", key.fields().subList(0, position)) + ": VALUE}].";
    }

    public BsonDocument toBson() {
        BsonArray tenants = new BsonArray();
        zones.forEach((tenant, zone) -> tenants.add(tenant.toBson().append("zone", new BsonString(zone))));
        BsonArray listed = new BsonArray();
        for (Range range : ranges.values()) {
            listed.add(new BsonDocument("min", new BsonBinary(range.keys().min()))
                    .append("max", new BsonBinary(range.keys().max()))
                    .append("zone", new BsonString(range.zone())));
        }
        BsonDocument rules = new BsonDocument("db", new BsonString(database))
                .append("field", new BsonString(field))
                .append("tenants", tenants)
                .append("ranges", listed);
        return key == null ? rules : rules.append("shardKey", key.toBson());
    }

    public static TenantRules parse(BsonDocument rules) {
        Map<Tenant, String> zones = new HashMap<>();
        for (BsonValue value : rules.getArray("tenants")) {
            BsonDocument tenant = value.asDocument();
            zones.put(Tenant.parse(tenant), tenant.getString("zone").getValue());
        }
        Map<KeyRange, String> ranges = new HashMap<>();
        for (BsonValue value : rules.getArray("ranges")) {
            BsonDocument range = value.asDocument();
            ranges.put(
                    new KeyRange(
                            range.getBinary("min").getData(),
                            range.getBinary("max").getData()),
                    range.getString("zone").getValue());
        }
        return new TenantRules(
                rules.getString("db").getValue(),
                rules.getString("field").getValue(),
                zones,
                rules.containsKey("shardKey") ? ShardKey.of(rules.getDocument("shardKey")) : null,
                ranges);
    }
}
