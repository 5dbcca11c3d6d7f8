package io.ostraka.sharding.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.zones.ZoneRule;
import java.util.ArrayList;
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
import java.util.TreeSet;
import java.util.stream.Stream;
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

        boolean isVoting() {
            return row.isVoting();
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

        List<HostReport.Kept> kept() {
            return report == null ? List.of() : report.kept();
        }
    }

    /**
     * A document of {@code config.shards}.
     *
     * @param set the name of its replica set
     * @param hasStarted whether it has had a primary at these members; false at first after a restore
     * @param takenOver whether an operator has rejoined it from a copy that no host runs
     */
    public record Shard(
            String name, String set, List<String> zones, List<String> members, boolean hasStarted, boolean takenOver) {}

    private final String cluster;
    private final Map<String, Host> hosts = new TreeMap<>();
    private final Map<String, Host> byMember = new HashMap<>();
    private final Map<String, Host> replacements = new HashMap<>();
    private final Set<String> replacing = new HashSet<>();
    private final Map<String, HostReport.Leading> leading = new HashMap<>();
    private final Set<String> boundZones;
    private final List<ManagedSet> sets;
    private final List<ManagedSet> unrecorded = new ArrayList<>();
    private final List<Shard> allShards;
    private final List<Shard> externalShards = new ArrayList<>();
    private final Map<String, List<String>> shards = new HashMap<>();
    private final long replaceAfterMillis;
    private final HostPlacement placement;

    public HostsState(
            String cluster,
            List<Host> all,
            List<ManagedSet> sets,
            List<Shard> allShards,
            Set<String> boundZones,
            long replaceAfterMillis,
            HostPlacement placement) {
        this.placement = placement;
        this.cluster = cluster;
        this.sets = List.copyOf(sets);
        this.allShards = List.copyOf(allShards);
        this.boundZones = new TreeSet<>(boundZones);
        this.replaceAfterMillis = replaceAfterMillis;
        Comparator<HostReport.Leading> newer = Comparator.comparingInt(
                        (HostReport.Leading each) -> each.view().version())
                .thenComparingLong(each -> each.view().term());
        for (Host host : all) {
            hosts.put(host.address(), host);
            HostRow.memberAddresses(host.address()).forEach(member -> byMember.put(member, host));
            for (HostReport.Local member : host.members()) {
                if (host.isUp() && member.leading() != null) {
                    leading.merge(member.set(), member.leading(), (a, b) -> newer.compare(a, b) < 0 ? b : a);
                }
            }
        }
        for (Host host : all) {
            Host replacement = host.row().replacedBy() == null
                    ? null
                    : hosts.get(host.row().replacedBy());
            if (replacement != null && host.row().isReplacedBy(replacement.row())) {
                replacements.put(host.address(), replacement);
                replacing.add(replacement.address());
            }
        }
        Set<String> recorded = new HashSet<>();
        sets.forEach(set -> recorded.add(set.name()));
        for (Shard shard : allShards) {
            if (shard.takenOver()) {
                externalShards.add(shard);
                continue;
            }
            shards.put(shard.set(), shard.zones());
            if (recorded.contains(shard.set())) {
                continue;
            }
            if (!shard.hasStarted()
                    || isReported(shard.set())
                    || shard.members().stream().anyMatch(byMember::containsKey)) {
                unrecorded.add(ManagedSet.unrecorded(shard, cluster));
            } else {
                externalShards.add(shard);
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

    /** Returns the shards that belong on hosts but are not among {@link #sets}, because no host has reported their primary yet. */
    List<ManagedSet> unrecorded() {
        return Collections.unmodifiableList(unrecorded);
    }

    /** Returns the zones of each shard that has not been taken over, by the name of its replica set. */
    Map<String, List<String>> shards() {
        return Collections.unmodifiableMap(shards);
    }

    List<Shard> allShards() {
        return allShards;
    }

    /** Returns the shards that an operator runs outside the hosts. */
    List<Shard> externalShards() {
        return Collections.unmodifiableList(externalShards);
    }

    boolean isReported(String set) {
        return hosts.values().stream()
                .flatMap(host -> host.members().stream())
                .anyMatch(member -> member.set().equals(set));
    }

    public Set<String> boundZones() {
        return Collections.unmodifiableSet(boundZones);
    }

    /** Returns the addresses of the hosts that name a zone and have not been removed. */
    public List<String> hostsNaming(String zone) {
        return hosts.values().stream()
                .filter(host -> !host.isRemoved() && host.row().zones().contains(zone))
                .map(Host::address)
                .toList();
    }

    public HostPlacement placement() {
        return placement;
    }

    long replaceAfterMillis() {
        return replaceAfterMillis;
    }

    /** Returns the host that was started to take over another one's members, until that removal has ended. */
    Optional<Host> replacementOf(Host host) {
        return Optional.ofNullable(replacements.get(host.address()));
    }

    /** Whether a host is taking over another one's members, and so should get no others. */
    boolean isReplacing(Host host) {
        return replacing.contains(host.address());
    }

    /** Whether the replacement of a host is away, but not for so long that the members should go elsewhere. */
    boolean awaitsReplacement(Host host) {
        return replacementOf(host)
                .filter(next -> !next.isUp() && next.silenceMillis() < patience())
                .isPresent();
    }

    /** Returns the time that a new member or host gets to start, however soon an operator wants lost ones replaced. */
    long patience() {
        return Math.max(replaceAfterMillis, 60_000);
    }

    /** Returns the host of a member, or empty for a member that an operator has added elsewhere. */
    Optional<Host> hostOf(String member) {
        return Optional.ofNullable(byMember.get(member));
    }

    /** Whether a member is on a host with {@code --votes 0}, and no operator has given it a vote, as in a forced reconfiguration. */
    boolean isNonVoter(ManagedSet set, String member) {
        Host host = byMember.get(member);
        return host != null
                && !host.isVoting()
                && view(set)
                        .flatMap(view -> view.member(member))
                        .filter(PrimaryView.Entry::votes)
                        .isEmpty();
    }

    /** Returns the members of a replica set, except the non-voting ones on hosts. */
    List<String> voters(ManagedSet set) {
        return voters(set, set.members());
    }

    List<String> voters(ManagedSet set, List<String> members) {
        return members.stream().filter(member -> !isNonVoter(set, member)).toList();
    }

    boolean hasVoterOn(ManagedSet set, HostRow host) {
        return voters(set).stream().anyMatch(member -> isOn(member, host));
    }

    boolean isOn(String member, HostRow host) {
        return hostOf(member)
                .filter(found -> found.address().equals(host.address()))
                .isPresent();
    }

    /** Returns the live replica sets that have, or are about to have, a member on a host. */
    public List<ManagedSet> setsOn(HostRow host) {
        return Stream.concat(sets.stream(), unrecorded.stream())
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

    /** Whether a copy of a replica set may be on a host. */
    boolean isInZone(ManagedSet set, Host host) {
        return allows(set.zones(), host);
    }

    boolean allows(List<String> zones, Host host) {
        return ZoneRule.allows(zones, ZoneRule.host(host.row().zones(), boundZones));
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

    /** Whether over a third of the voting hosts are away. A host without members, or one that is being removed, is not missed. */
    boolean isMassOutage() {
        List<Host> active = hosts.values().stream()
                .filter(host -> host.isActive() && host.isVoting())
                .toList();
        long up = active.stream().filter(Host::isUp).count();
        long away = active.stream()
                .filter(host -> !host.isUp() && !setsOn(host.row()).isEmpty())
                .count();
        return 3 * away > up + away;
    }

    /** Whether a host with voters has been away for less than the time after which they are rebuilt. */
    boolean expectsRepairs() {
        return hosts.values().stream()
                .anyMatch(host -> !host.isUp()
                        && host.isVoting()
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
