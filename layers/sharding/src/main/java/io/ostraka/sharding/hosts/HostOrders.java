package io.ostraka.sharding.hosts;

import io.ostraka.core.format.DataFormat;
import io.ostraka.replicaset.LocalityTags;
import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.PrimaryView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The config server primary's reply to a {@link HostReport}.
 *
 * @param catalogId the ID in {@code config.version}, by which a router recognizes its config servers
 * @param hosts the addresses of all hosts, through which one that was away finds the config servers
 * @param removed whether {@code removeHost} has completed for this host
 * @param sets the replica sets of which the host has data or must run a member
 * @param changing whether one of those is taking a step, so that the host should report more often
 * @param details null from config servers of 0.8.0
 */
@NullMarked
public record HostOrders(
        String cluster,
        ObjectId catalogId,
        String configServers,
        List<String> hosts,
        boolean removed,
        List<Order> sets,
        boolean changing,
        @Nullable Details details) {
    /**
     * The part of the orders that only hosts of this release use.
     *
     * @param profile the host's options as the cluster has stored them
     * @param format the data format of the config servers
     * @param removed the hosts whose histories do not count
     * @param retired the replica sets whose histories need not be remembered
     */
    public record Details(HostProfile profile, int format, List<Removed> removed, List<String> retired) {}

    /** A host for which {@code removeHost} has completed. */
    public record Removed(String address, String hostId) {}

    /**
     * The orders for one replica set.
     *
     * @param address where the host must run a member; null if it should have none
     * @param initiate whether the host must initiate the replica set
     * @param change what its primary must do, as step number {@code step}
     * @param localities the tags that its primary must store between steps; null before {@link DataFormat#HOST_PLACEMENT}
     */
    public record Order(
            String set,
            boolean config,
            @Nullable String address,
            boolean initiate,
            boolean retired,
            @Nullable String primary,
            int step,
            @Nullable MemberChange change,
            @Nullable LocalityTags localities) {}

    /** Returns the data format of the config servers. */
    public int format() {
        return details == null ? DataFormat.HOST_HISTORIES.since() - 1 : details.format();
    }

    public Optional<Order> of(String set) {
        return sets.stream().filter(order -> order.set().equals(set)).findFirst();
    }

    private static LocalityTags localities(ManagedSet set, HostsState state) {
        List<LocalityTags.Entry> members = new ArrayList<>();
        for (String member : set.members()) {
            state.hostOf(member)
                    .ifPresent(host -> members.add(
                            new LocalityTags.Entry(member, host.row().locality())));
        }
        return new LocalityTags(members);
    }

    /** Returns the orders for the sender of a report. It gets at most one new member at a time, the most urgent first. */
    public static HostOrders to(
            HostReport report, HostsState state, ObjectId catalogId, String configServers, int format) {
        HostRow host = state.host(report.address()).row();
        boolean receiving = report.members().stream().anyMatch(state::isReceiving);
        List<Order> orders = new ArrayList<>();
        Comparator<ManagedSet> urgency = Comparator.comparing((ManagedSet set) -> !set.config())
                .thenComparing(set -> set.members().stream().noneMatch(member -> state.isOn(member, host)));
        for (ManagedSet set : state.sets().stream().sorted(urgency).toList()) {
            Optional<String> address = set.assigned().stream()
                    .filter(member -> state.isOn(member, host))
                    .findFirst();
            Optional<PrimaryView> view = state.view(set);
            boolean present = report.member(set.name()).isPresent();
            boolean initiate =
                    set.state() == ManagedSet.State.NEW && host.hostId().equals(set.founder());
            if (address.isPresent() && !present && !initiate) {
                // An emptied host that has left a zone must not get that zone's data again.
                boolean allowed = view.isPresent() && state.isInZone(set, state.host(report.address()));
                address = receiving || !allowed ? Optional.empty() : address;
                receiving |= address.isPresent();
            }
            if (address.isPresent()
                    || present
                    || report.kept().stream().anyMatch(kept -> kept.set().equals(set.name()))) {
                ManagedSet.Step step = set.step();
                orders.add(new Order(
                        set.name(),
                        set.config(),
                        address.orElse(null),
                        initiate,
                        !set.isLive(),
                        view.map(PrimaryView::primary).orElse(null),
                        set.steps(),
                        step == null ? null : step.change(),
                        DataFormat.HOST_PLACEMENT.isAllowedIn(format) ? localities(set, state) : null));
            }
        }
        return new HostOrders(
                host.cluster(),
                catalogId,
                configServers,
                state.hosts().stream()
                        .filter(other -> !other.isRemoved())
                        .map(HostsState.Host::address)
                        .toList(),
                host.state() == HostRow.State.REMOVED,
                orders,
                state.sets().stream()
                        .filter(state::isProgressing)
                        .anyMatch(set ->
                                orders.stream().anyMatch(order -> order.set().equals(set.name()))),
                new Details(
                        HostProfile.of(host),
                        format,
                        state.hosts().stream()
                                .filter(HostsState.Host::isRemoved)
                                .map(other ->
                                        new Removed(other.address(), other.row().hostId()))
                                .toList(),
                        state.sets().stream()
                                .filter(set -> !set.isLive())
                                .map(ManagedSet::name)
                                .toList()));
    }
}
