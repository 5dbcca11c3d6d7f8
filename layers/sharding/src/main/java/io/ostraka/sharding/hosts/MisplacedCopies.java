package io.ostraka.sharding.hosts;

import io.ostraka.sharding.hosts.HostsState.Host;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Finds the members and kept copies that are on a host outside their shard's zones, for {@code zoneViolations}. */
@NullMarked
public final class MisplacedCopies {
    private final HostsState state;
    private final Map<String, Set<String>> zonesBySet = new HashMap<>();
    private final Map<String, String> shardNames = new HashMap<>();

    /** @param formerZones the zones whose data a removed shard has held, by its name */
    public MisplacedCopies(HostsState state, Map<String, Set<String>> formerZones) {
        this.state = state;
        for (ManagedSet set : state.sets()) {
            zonesOf(set.name()).addAll(set.zones());
        }
        formerZones.forEach((shard, zones) -> zonesOf(shard).addAll(zones));
        // The zones of a replica set follow those of its shard only after the planner's next round.
        for (HostsState.Shard shard : state.allShards()) {
            zonesBySet.put(shard.set(), new TreeSet<>(shard.zones()));
            shardNames.put(shard.set(), shard.name());
        }
    }

    private Set<String> zonesOf(String set) {
        return zonesBySet.computeIfAbsent(set, _ -> new TreeSet<>());
    }

    /** Returns a violation for each copy and zone. */
    public List<Document> violations() {
        List<Document> found = new ArrayList<>();
        for (Host host : state.hosts()) {
            if (host.isRemoved() && !host.isUp()) {
                continue; // Its disk is no longer the cluster's.
            }
            // A host runs a former member until it has learned of its removal.
            Set<String> sets = new TreeSet<>();
            state.setsOn(host.row()).forEach(set -> sets.add(set.name()));
            host.members().forEach(member -> sets.add(member.set()));
            for (String set : sets) {
                found.addAll(violations("member", set, host));
            }
            for (HostReport.Kept kept : host.kept()) {
                for (Document violation : violations("keptData", kept.set(), host)) {
                    found.add(violation.append("directory", kept.directory()));
                }
            }
        }
        return found;
    }

    private List<Document> violations(String kind, String set, Host host) {
        List<Document> found = new ArrayList<>();
        for (String zone : zonesOf(set)) {
            if (!state.allows(List.of(zone), host)) {
                found.add(new Document("kind", kind)
                        .append("zone", zone)
                        .append("shard", shardNames.getOrDefault(set, set))
                        .append("host", host.address()));
            }
        }
        return found;
    }

    /** Returns the hosts that are away, and so may have copies that they have not reported. */
    public List<String> missingHosts() {
        return state.hosts().stream()
                .filter(host -> !host.isUp() && !host.isRemoved())
                .map(Host::address)
                .toList();
    }
}
