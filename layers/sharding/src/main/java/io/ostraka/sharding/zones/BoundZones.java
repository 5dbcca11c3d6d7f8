package io.ostraka.sharding.zones;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The zones that are bound to hosts. A zone is bound once a host names it, and until an operator unbinds it. The documents of
 * {@code config.boundZones} have no cluster ID, so a restore keeps them.
 */
@NullMarked
public final class BoundZones {
    public static final String COLLECTION = "boundZones";

    private BoundZones() {}

    /**
     * Returns the bound zones. Hosts count too, because a binding is stored only after its host, and never by 0.8.0.
     *
     * @param bindings the documents of {@code config.boundZones}
     * @param hosts the documents of {@code config.hosts}, with any cluster ID
     */
    public static Set<String> of(List<BsonDocument> bindings, List<BsonDocument> hosts) {
        Set<String> zones = new TreeSet<>();
        for (BsonDocument binding : bindings) {
            zones.add(binding.getString("_id").getValue());
        }
        for (BsonDocument host : hosts) {
            if (!new BsonString("REMOVED").equals(host.get("state"))) {
                for (BsonValue zone : host.getArray("zones")) {
                    zones.add(zone.asString().getValue());
                }
            }
        }
        return zones;
    }
}
