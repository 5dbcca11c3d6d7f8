package io.ostraka.backup.restore;

import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Durable;
import io.ostraka.server.host.HostDirectory;
import io.ostraka.server.host.HostFile;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.sharding.zones.ZoneRule;
import io.ostraka.wire.transport.HostAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Distributes the replica sets of a restore over new hosts. Each starts with one member, and the cluster adds the others. A host
 * asks for as many shards as it gets, so the cluster adds no shard.
 */
@NullMarked
final class HostLayout {
    /** The limit of {@code --shards}, which leaves a port for a config server. */
    private static final int MAX_SHARDS = HostRow.MAX_MEMBERS - 1;

    private final NewHosts hosts;
    private final RestoredCatalog catalog;
    private final Set<String> boundZones;
    private final String configSet;
    private final Map<String, List<HostFile.Member>> members = new LinkedHashMap<>();

    /** The hosts whose directories this restore builds. */
    private final List<String> built;

    /** Takes the names of the replica sets, the config servers first. */
    HostLayout(List<String> sets, RestoredCatalog catalog, NewHosts hosts) {
        this.hosts = hosts;
        this.catalog = catalog;
        built = new ArrayList<>(hosts.addresses());
        configSet = sets.getFirst();
        boundZones = new TreeSet<>(catalog.boundZones());
        for (String host : hosts.addresses()) {
            if (!catalog.boundZones().isEmpty() && !hosts.zones().containsKey(host)) {
                throw new BackupException("The backup has zones that are bound to hosts: "
                        + String.join(", ", catalog.boundZones())
                        + ". Give the zones of each new host as --zones HOST=A,B, or --zones HOST= for none. They are missing for "
                        + host + ".");
            }
            boundZones.addAll(hosts.zonesOf(host));
            members.put(host, new ArrayList<>());
        }
        // The shards with the fewest possible hosts go first, so that others do not take their ports.
        List<String> order = new ArrayList<>(sets);
        order.sort(Comparator.comparingInt(set -> allowedHosts(set).size()));
        order.forEach(this::place);
    }

    /** Limits the directories to those of some hosts, unless the set is empty. Returns this layout. */
    HostLayout only(Set<String> chosen) {
        built.removeIf(host -> !chosen.isEmpty() && !chosen.contains(host));
        return this;
    }

    /** Whether a replica set belongs in one of the {@link #directories}. */
    boolean builds(String set) {
        return built.stream()
                .flatMap(host -> membersOn(host).stream())
                .anyMatch(member -> member.set().equals(set));
    }

    private List<String> allowedHosts(String set) {
        return hosts.addresses().stream()
                .filter(host -> ZoneRule.allows(catalog.zonesOf(set), ZoneRule.host(hosts.zonesOf(host), boundZones)))
                .toList();
    }

    private void place(String set) {
        List<String> allowed = allowedHosts(set);
        if (allowed.isEmpty()) {
            Set<String> needed = new TreeSet<>(catalog.zonesOf(set));
            needed.retainAll(boundZones);
            throw new BackupException("No host in --start-on may hold " + set + ". It needs one with --zones HOST="
                    + String.join(",", needed) + ".");
        }
        boolean config = set.equals(configSet);
        String chosen = null;
        for (String host : allowed) {
            long shards =
                    membersOn(host).stream().filter(member -> !member.config()).count();
            if ((config || shards < MAX_SHARDS)
                    && (chosen == null
                            || membersOn(host).size() < membersOn(chosen).size())) {
                chosen = host;
            }
        }
        if (chosen == null) {
            throw new BackupException("--start-on needs more hosts that may hold " + set + ". Each takes at most "
                    + MAX_SHARDS + " shards.");
        }
        List<HostFile.Member> own = membersOn(chosen);
        try {
            own.add(new HostFile.Member(
                    set, config, HostRow.memberAddresses(chosen).get(own.size()), false));
        } catch (CommandException e) {
            throw new BackupException(String.valueOf(e.getMessage()));
        }
    }

    private List<HostFile.Member> membersOn(String host) {
        return Objects.requireNonNull(members.get(host));
    }

    private int shardsOf(String host) {
        return (int) membersOn(host).stream()
                .filter(member -> !member.config() && catalog.isLastingShard(member.set()))
                .count();
    }

    /** Returns the address of each replica set. */
    Map<String, String> addresses() {
        Map<String, String> addresses = new HashMap<>();
        for (List<HostFile.Member> own : members.values()) {
            own.forEach(member -> addresses.put(member.set(), member.address()));
        }
        return addresses;
    }

    /** Returns the names of the hosts' directories. */
    List<String> directories() {
        return built.stream().map(HostLayout::directory).toList();
    }

    private static String directory(String host) {
        return host.replaceAll("[^\\w.-]", "-");
    }

    /** Moves the restored members into the directories of their hosts, which get a new cluster ID. */
    void arrange(Path staging, UUID clusterId) throws IOException {
        String cluster = clusterId.toString();
        String configServers = configSet + "/" + addresses().get(configSet);
        for (String host : built) {
            Path root = staging.resolve(directory(host));
            for (HostFile.Member member : membersOn(host)) {
                Path target = HostDirectory.member(root, member.set());
                var _ = Durable.createDirectories(Objects.requireNonNull(target.getParent()));
                Durable.syncParent(Files.move(staging.resolve(member.set()), target));
            }
            HostProfile profile = new HostProfile(null, hosts.zonesOf(host), shardsOf(host));
            HostDirectory.createRestored(
                    root, HostFile.restored(host, cluster, configServers, hosts.addresses(), membersOn(host), profile));
        }
    }

    List<String> startCommands(Path target, boolean secured) {
        List<String> commands = new ArrayList<>();
        for (String host : built) {
            List<String> zones = hosts.zonesOf(host);
            commands.add("ostraka start --data "
                    + Reporter.quote(target.resolve(directory(host)).toString())
                    + " --advertise " + Reporter.quote(HostAddresses.host(host))
                    + " --port " + HostRow.port(host)
                    + " --shards " + shardsOf(host)
                    + (zones.isEmpty() ? "" : " --zones " + Reporter.quote(String.join(",", zones)))
                    + (secured || !HostAddresses.isLoopback(host) ? " --keyFile FILE" : ""));
        }
        return commands;
    }

    /** Returns what the start commands do not carry over from the original cluster. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!catalog.localities().isEmpty()) {
            notes.add("The original hosts had localities: " + String.join(", ", catalog.localities())
                    + ". Add --locality to each command.");
        }
        Set<String> unbound = new TreeSet<>();
        catalog.shards().keySet().forEach(set -> unbound.addAll(catalog.zonesOf(set)));
        unbound.removeAll(boundZones);
        if (!unbound.isEmpty()) {
            notes.add("No host names these zones, so their shards can be on any host: " + String.join(", ", unbound)
                    + ". To prevent that, restore with --zones.");
        }
        return notes;
    }
}
