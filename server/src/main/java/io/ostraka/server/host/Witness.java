package io.ostraka.server.host;

import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.format.DataFormat;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.directory.FolderRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Remembers the newest history that a host has seen of each replica set, and which hosts were removed. Thread-safe. */
@NullMarked
final class Witness {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final String FILE = "ostraka.seen";

    /**
     * The contents of the file.
     *
     * @param format the highest data format that the config servers have reported
     * @param configVersions those of this host's members, for the time until they are open
     */
    public record Stored(
            String cluster,
            int format,
            List<SeenHistories> sets,
            List<HostOrders.Removed> removed,
            Map<String, Integer> configVersions) {}

    private final HostDirectory directory;
    private final Path file;
    private final Runnable onDispute;
    private final Map<String, SeenHistories> sets = new ConcurrentHashMap<>();
    private final Map<String, ReplicaSet> members = new ConcurrentHashMap<>();
    private final Map<String, Integer> configVersions = new ConcurrentHashMap<>();
    private volatile List<HostOrders.Removed> removed = List.of();
    private volatile int format;
    private Object savedOutline = "";

    /** {@code onDispute} runs when a replica set gets a second standing history. */
    Witness(HostDirectory directory, Runnable onDispute) {
        this.directory = directory;
        this.onDispute = onDispute;
        file = HostDirectory.own(directory.root()).resolve(FILE);
        try {
            // The members hold their own histories, and other hosts remember the rest, so a damaged file is ignored.
            Optional<String> text = Files.exists(file) ? CheckedFile.read(file) : Optional.empty();
            if (text.isPresent()) {
                Stored stored = Records.decode(Stored.class, BsonDocument.parse(text.get()));
                if (stored.cluster().equals(directory.file().cluster())) {
                    stored.sets().forEach(seen -> sets.put(seen.set(), seen));
                    removed = stored.removed();
                    format = stored.format();
                    configVersions.putAll(stored.configVersions());
                }
            }
        } catch (IOException e) {
            throw new FolderRefused("The file " + file + " cannot be read: " + e, e);
        }
    }

    /** Makes a member that has just opened its data respect what this host has seen. */
    void attach(String set, ReplicaSet member) {
        members.put(set, member);
        var _ = held(set);
        member.history().compareWith(() -> of(set).standing());
    }

    void detach(String set) {
        var _ = held(set);
        members.remove(set);
    }

    Optional<ReplicaSet> member(String set) {
        return Optional.ofNullable(members.get(set));
    }

    /** Returns the history of this host's member, unless that is not open. */
    Optional<History> held(String set) {
        ReplicaSet member = members.get(set);
        if (member == null) {
            return Optional.empty();
        }
        try {
            member.config().ifPresent(config -> configVersions.put(set, config.version()));
            History history = member.history().current();
            History named = history.withVoters(
                    history.voters().stream().map(this::hostOf).toList());
            update(set, seen -> seen.withHeld(named));
            return Optional.of(named);
        } catch (CommandException | StorageFailure closingOrFailing) {
            return Optional.empty();
        }
    }

    /** A member that was added by hand has no host, and keeps its own address. */
    private String hostOf(String member) {
        HostFile stored = directory.file();
        for (String host : stored.hosts()) {
            if (holds(host, member)) {
                return host;
            }
        }
        return holds(stored.address(), member) ? stored.address() : member;
    }

    private static boolean holds(String host, String member) {
        return HostRow.holds(host, member);
    }

    SeenHistories of(String set) {
        SeenHistories seen = sets.get(set);
        return seen == null ? SeenHistories.none(set) : seen;
    }

    List<SeenHistories> all() {
        return List.copyOf(sets.values());
    }

    void update(String set, UnaryOperator<SeenHistories> change) {
        int before = of(set).standing().size();
        SeenHistories after =
                sets.compute(set, (_, seen) -> change.apply(seen == null ? SeenHistories.none(set) : seen));
        if (after.standing().size() > Math.max(1, before)) {
            onDispute.run();
        }
    }

    /** Whether a primary continues everything that this host has seen of its replica set. */
    boolean accepts(String set, History primary) {
        var _ = held(set);
        return of(set).standing().stream().allMatch(seen -> primary.outranks(seen) || primary.contains(seen));
    }

    void follow(HostOrders.Details cluster) {
        removed = cluster.removed();
        format = Math.max(format, cluster.format());
        cluster.retired().forEach(set -> {
            if (!members.containsKey(set)) {
                sets.remove(set);
            }
        });
    }

    /** Returns the configuration versions of this host's members, which expose an older copy before {@link DataFormat#HOST_HISTORIES}. */
    Map<String, Integer> configVersions() {
        for (String set : members.keySet()) {
            var _ = held(set);
        }
        configVersions.keySet().removeIf(set -> directory.file().member(set).isEmpty());
        return Map.copyOf(configVersions);
    }

    int format() {
        return format;
    }

    boolean isRemoved(String hostId) {
        return removed.stream().anyMatch(host -> host.hostId().equals(hostId));
    }

    /** Returns the addresses of the removed hosts, except those at which another host has replied. */
    Set<String> removedAddresses(Set<String> replying) {
        Set<String> addresses = new HashSet<>();
        removed.forEach(host -> addresses.add(host.address()));
        addresses.removeAll(replying);
        return addresses;
    }

    /** Stores what was seen, with the latest writes of the members, when the host stops. */
    void saveLast() {
        for (String set : members.keySet()) {
            var _ = held(set);
        }
        savedOutline = "";
        save();
    }

    /** Stores what was seen if more than an index has changed. Only one thread may call it at a time. */
    void save() {
        String cluster = directory.file().cluster();
        Stored stored = new Stored(
                String.valueOf(cluster),
                format,
                List.copyOf(new TreeMap<>(sets).values()),
                removed,
                Map.copyOf(configVersions));
        List<Object> outline =
                new ArrayList<>(List.of(stored.cluster(), stored.format(), stored.removed(), stored.configVersions()));
        for (SeenHistories seen : stored.sets()) {
            for (History history : seen.standing()) {
                outline.add(List.of(history.last().epoch(), history.forcedAt(), history.voters()));
            }
            outline.add(seen.beaten().size());
        }
        if (cluster != null && !outline.equals(savedOutline)) {
            try {
                CheckedFile.replace(file, Records.encode(stored).toJson());
                savedOutline = outline;
            } catch (IOException e) {
                // A full disk must not stop the comparisons. The next call tries again.
                LOG.debug("Cannot write {} yet", file, e);
            }
        }
    }
}
