package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.zones.ZoneRule;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the config server primary knows about hosts and their replica sets at one moment. Immutable. */
@NullMarked
public final class HostsState {
    /** A host that has not reported for this long is away. */
    public static final long AWAY_MILLIS = 5_000;

    /**
     * A host.
     *
     * @param report its latest, if it has sent one to this primary
     * @param silenceMillis the time since that report, or else since this primary's election
     * @param metNewest whether it has reported since the newest host joined; if not, that may be its replacement
     */
    public record Host(HostRow row, @Nullable HostReport report, long silenceMillis, boolean metNewest) {
        public String address() {
            return row.address();
        }

        public boolean isUp() {
            return report != null && silenceMillis < AWAY_MILLIS;
        }

        boolean isActive() {
            return row.state() == HostRow.State.ACTIVE;
        }

        boolean isRemoved() {
            return row.state() == HostRow.State.REMOVED;
        }

        /** Leaves a margin for the Raft log and for compaction. */
        boolean hasRoomFor(long bytes) {
            return report != null && report.spareBytes() > bytes + bytes / 4;
        }

        List<String> takenAddresses() {
            return report == null ? List.of() : report.takenAddresses();
        }

        List<HostReport.Local> members() {
            return report == null ? List.of() : report.members();
        }
    }

    private final String cluster;
    private final Map<String, Host> hosts = new TreeMap<>();
    private final Map<String, Host> byMember = new HashMap<>();
    private final Map<String, HostReport.Leading> leading = new HashMap<>();
    private final Set<String> namedZones = new HashSet<>();
    private final List<ManagedSet> sets;
    private final Map<String, List<String>> shards;
    private final long replaceAfterMillis;

    /** {@code shards} holds the zones of each shard of the cluster, by the name of its replica set. */
    public HostsState(
            String cluster,
            List<Host> all,
            List<ManagedSet> sets,
            Map<String, List<String>> shards,
            long replaceAfterMillis) {
        this.cluster = cluster;
        this.sets = List.copyOf(sets);
        this.shards = Map.copyOf(shards);
        this.replaceAfterMillis = replaceAfterMillis;
        Comparator<HostReport.Leading> newer = Comparator.comparingInt(
                        (HostReport.Leading each) -> each.view().version())
                .thenComparingLong(each -> each.view().term());
        for (Host host : all) {
            hosts.put(host.address(), host);
            HostRow.memberAddresses(host.address()).forEach(member -> byMember.put(member, host));
            if (!host.isRemoved()) {
                namedZones.addAll(host.row().zones());
            }
            for (HostReport.Local member : host.members()) {
                if (host.isUp() && member.leading() != null) {
                    leading.merge(member.set(), member.leading(), (a, b) -> newer.compare(a, b) < 0 ? b : a);
                }
            }
        }
    }

    String cluster() {
        return cluster;
    }

    public Collection<Host> hosts() {
        return Collections.unmodifiableCollection(hosts.values());
    }

    Host host(String address) {
        return Objects.requireNonNull(hosts.get(address));
    }

    public List<ManagedSet> sets() {
        return sets;
    }

    Map<String, List<String>> shards() {
        return shards;
    }

    long replaceAfterMillis() {
        return replaceAfterMillis;
    }

    /** Returns the host of a member, or empty for a member that an operator has added elsewhere. */
    Optional<Host> hostOf(String member) {
        return Optional.ofNullable(byMember.get(member));
    }

    boolean isOn(String member, HostRow host) {
        return hostOf(member)
                .filter(found -> found.address().equals(host.address()))
                .isPresent();
    }

    /** Returns the live replica sets that have, or are about to have, a member on a host. */
    public List<ManagedSet> setsOn(HostRow host) {
        return sets.stream()
                .filter(set -> set.assigned().stream().anyMatch(member -> isOn(member, host)))
                .toList();
    }

    Optional<HostReport.Leading> leading(ManagedSet set) {
        return Optional.ofNullable(leading.get(set.name()));
    }

    Optional<PrimaryView> view(ManagedSet set) {
        return leading(set).map(HostReport.Leading::view);
    }

    Optional<HostReport.Local> local(ManagedSet set, String member) {
        return hostOf(member)
                .map(Host::report)
                .flatMap(report -> report.member(set.name()))
                .filter(found -> found.address().equals(member));
    }

    boolean isTaken(String member) {
        return hostOf(member)
                .filter(host -> host.takenAddresses().contains(member))
                .isPresent();
    }

    /** Whether a host names every zone of a replica set that any host names. */
    boolean isInZone(ManagedSet set, Host host) {
        return ZoneRule.allows(set.zones(), ZoneRule.host(host.row().zones(), namedZones));
    }

    /** Returns how long the primary has not heard from a member or, failing that, how long the member has been down. */
    long awayMillis(ManagedSet set, String member) {
        long silence = view(set)
                .flatMap(view -> view.member(member))
                .map(PrimaryView.Entry::silenceMillis)
                .orElse(PrimaryView.UNKNOWN);
        return silence != PrimaryView.UNKNOWN
                ? silence
                : Math.max(
                        hostOf(member).map(Host::silenceMillis).orElse(0L),
                        local(set, member)
                                .filter(found -> found.state() == MemberState.DOWN)
                                .map(HostReport.Local::stateMillis)
                                .orElse(0L));
    }

    /** Whether a member has been away for long enough to be rebuilt. One that cannot apply an entry needs an operator. */
    boolean isOverdue(ManagedSet set, String member) {
        return awayMillis(set, member) >= Math.max(replaceAfterMillis, AWAY_MILLIS)
                && local(set, member).filter(HostReport.Local::failedEntry).isEmpty();
    }

    /** Whether over a third of the hosts are away. A host without members, or one that is being removed, is not missed. */
    boolean isMassOutage() {
        List<Host> active = hosts.values().stream().filter(Host::isActive).toList();
        long up = active.stream().filter(Host::isUp).count();
        long away = active.stream()
                .filter(host -> !host.isUp() && !setsOn(host.row()).isEmpty())
                .count();
        return 3 * away > up + away;
    }

    /** Whether a host with members has been away for less than the time after which they are rebuilt. */
    boolean expectsRepairs() {
        return hosts.values().stream()
                .anyMatch(host -> !host.isUp()
                        && host.silenceMillis() < replaceAfterMillis
                        && !setsOn(host.row()).isEmpty());
    }

    /** Whether a replica set is being created, or has a step and a primary that nothing blocks. */
    boolean isProgressing(ManagedSet set) {
        return set.state() == ManagedSet.State.NEW
                || (set.step() != null
                        && leading(set)
                                .filter(primary -> primary.blocker() == null)
                                .isPresent());
    }

    boolean isReceiving(HostReport.Local member) {
        return member.isReceivingCopy()
                && leading.containsKey(member.set())
                && sets.stream()
                        .anyMatch(set -> set.name().equals(member.set())
                                && set.assigned().contains(member.address()));
    }
}
