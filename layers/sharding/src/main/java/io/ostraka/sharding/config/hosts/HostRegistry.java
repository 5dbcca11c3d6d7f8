package io.ostraka.sharding.config.hosts;

import io.ostraka.core.bson.Records;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.MemberState;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.sharding.hosts.HostsState;
import io.ostraka.sharding.hosts.ManagedSet;
import io.ostraka.sharding.zones.BoundZones;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The stored hosts and replica sets, with the latest report of each host. It lasts for one term. Thread-safe. */
@NullMarked
final class HostRegistry {
    private static final long SHARED_MILLIS = 100;

    private record Recent(long changes, long nanos, HostsState state) {}

    private record Heard(HostReport report, long nanos) {}

    private final ConfigServices services;
    private final String cluster;
    private final long startedNanos;
    private final Map<String, Heard> reports = new ConcurrentHashMap<>();

    /** Guards the changes of the stored documents, which no one else writes. */
    private final ReentrantLock changing = new ReentrantLock();

    private volatile List<HostRow> hosts = List.of();
    private volatile List<ManagedSet> sets = List.of();
    private volatile Set<String> formerNames = Set.of();
    private volatile Set<String> boundZones = Set.of();

    /** The changes that store the bindings which so far follow only from a host's document. */
    private volatile List<CatalogStore.Change> newBindings = List.of();

    private volatile long newestJoinedNanos;
    private final AtomicLong changes = new AtomicLong();
    private volatile @Nullable Recent recent;

    HostRegistry(ConfigServices services, String cluster) {
        this.services = services;
        this.cluster = cluster;
        startedNanos = services.clock().nanos();
        newestJoinedNanos = startedNanos;
    }

    /** Reads the stored documents. Those with another cluster ID came with a restore, and describe the original's hosts. */
    void load() {
        hosts = stored(HostRow.COLLECTION, HostRow.class)
                .filter(host -> host.cluster().equals(cluster))
                .toList();
        Map<Boolean, List<ManagedSet>> own = stored(ManagedSet.COLLECTION, ManagedSet.class)
                .collect(Collectors.partitioningBy(set -> set.cluster().equals(cluster)));
        sets = own.getOrDefault(true, List.of());
        formerNames = own.getOrDefault(false, List.of()).stream()
                .map(ManagedSet::name)
                .collect(Collectors.toSet());
        List<BsonDocument> bindings = services.store().find(BoundZones.COLLECTION, new BsonDocument());
        boundZones = BoundZones.of(bindings, services.store().find(HostRow.COLLECTION, new BsonDocument()));
        newBindings = boundZones.stream()
                .map(zone -> new BsonDocument("_id", new BsonString(zone)))
                .filter(binding -> !bindings.contains(binding))
                .<CatalogStore.Change>map(binding -> new CatalogStore.Change.Put(BoundZones.COLLECTION, binding))
                .toList();
    }

    private <T extends Record> Stream<T> stored(String collection, Class<T> type) {
        return services.store().find(collection, new BsonDocument()).stream().map(row -> Records.decode(type, row));
    }

    String cluster() {
        return cluster;
    }

    Set<String> formerNames() {
        return formerNames;
    }

    List<HostRow> hosts() {
        return hosts;
    }

    /** Reads the localities of the stored voting hosts. It needs no {@link #load}. */
    Set<String> storedLocalities() {
        return stored(HostRow.COLLECTION, HostRow.class)
                .filter(host ->
                        host.cluster().equals(cluster) && host.state() != HostRow.State.REMOVED && host.isVoting())
                .map(HostRow::locality)
                .filter(locality -> !locality.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    Optional<HostRow> host(String address) {
        return hosts.stream().filter(host -> host.address().equals(address)).findFirst();
    }

    /** Stores the changes that a function derives from the current state, while no other change runs. */
    void change(Operation operation, Function<HostsState, List<CatalogStore.Change>> derive) {
        operation.awaitLock(changing, Long.MAX_VALUE);
        try {
            // The change may replace or delete the last document that names a zone.
            List<CatalogStore.Change> wanted = new ArrayList<>(newBindings);
            wanted.addAll(derive.apply(state()));
            if (!wanted.isEmpty()) {
                services.store().commit(wanted);
                load();
                changes.incrementAndGet();
            }
        } finally {
            changing.unlock();
        }
    }

    static CatalogStore.Change put(HostRow host) {
        return new CatalogStore.Change.Put(HostRow.COLLECTION, Records.encode(host));
    }

    /** Returns the changes that delete the original's hosts, and removed hosts whose ports a new one takes. */
    List<CatalogStore.Change> forgetFormer(String newHost) {
        return stored(HostRow.COLLECTION, HostRow.class)
                .filter(host -> !host.address().equals(newHost))
                .filter(host -> !host.cluster().equals(cluster)
                        || (host.state() == HostRow.State.REMOVED && host.overlaps(newHost)))
                .<CatalogStore.Change>map(
                        host -> new CatalogStore.Change.Delete(HostRow.COLLECTION, new BsonString(host.address())))
                .toList();
    }

    void noteJoin() {
        newestJoinedNanos = services.clock().nanos();
    }

    void record(HostReport report) {
        reports.put(report.address(), new Heard(report, services.clock().nanos()));
    }

    /** Whether the hosts have had time to find this primary. Until then, one that is running can seem to be away. */
    boolean hasHeardEnough() {
        return millisSince(startedNanos) >= HostsState.AWAY_MILLIS
                || (!hosts.isEmpty()
                        && hosts.stream()
                                .allMatch(host ->
                                        host.state() == HostRow.State.REMOVED || reports.containsKey(host.address())));
    }

    HostsState state() {
        List<HostsState.Host> all = hosts.stream()
                .map(host -> Optional.ofNullable(reports.get(host.address()))
                        .filter(heard -> heard.report().hostId().equals(host.hostId()))
                        .map(heard -> new HostsState.Host(
                                host,
                                heard.report(),
                                millisSince(heard.nanos()),
                                heard.nanos() - newestJoinedNanos >= 0))
                        .orElseGet(() -> new HostsState.Host(host, null, millisSince(startedNanos), false)))
                .toList();
        List<HostsState.Shard> shards = services.catalog().shards().stream()
                .map(shard -> new HostsState.Shard(
                        shard.id().name(),
                        shard.set(),
                        List.copyOf(shard.tags()),
                        shard.hosts(),
                        shard.configVersion() >= 0,
                        isTakenOver(shard)))
                .toList();
        return new HostsState(
                cluster,
                all,
                sets,
                shards,
                boundZones,
                services.settings().hostReplacementSeconds() * 1_000,
                services.settings().placement());
    }

    /** Whether an operator has rejoined a placed shard from a copy elsewhere. It is then left alone, as if it was added by hand. */
    private boolean isTakenOver(ShardRow shard) {
        // Hidden members are not among a shard's hosts, so the hosts must have reported that they run none.
        return sets.stream().anyMatch(set -> set.name().equals(shard.set()))
                && hosts.stream().noneMatch(host -> shard.hosts().stream().anyMatch(host::holds))
                && hasHeardEnough()
                && reports.values().stream()
                        .flatMap(heard -> heard.report().members().stream())
                        .noneMatch(member -> member.set().equals(shard.set()) && member.state() != MemberState.REMOVED);
    }

    /** Returns a state that shows all stored changes, but maybe not the latest reports. A hundred hosts can share it. */
    HostsState recentState() {
        Recent latest = recent;
        long current = changes.get();
        if (latest == null || latest.changes() != current || millisSince(latest.nanos()) > SHARED_MILLIS) {
            latest = new Recent(current, services.clock().nanos(), state());
            recent = latest;
        }
        return latest.state();
    }

    private long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(services.clock().nanos() - nanos);
    }
}
