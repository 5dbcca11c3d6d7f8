package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a host tells the config server primary, about once a second. The reply is {@link HostOrders}.
 *
 * @param cluster null until the host has joined
 * @param kept the data of former members that the host has not deleted
 * @param spareBytes the free disk space above the reserve
 * @param takenAddresses those on which a member could recently not listen
 * @param details null from a host of 0.8.0
 */
@NullMarked
public record HostReport(
        String address,
        String hostId,
        @Nullable String cluster,
        String version,
        String locality,
        List<String> zones,
        int shards,
        List<Local> members,
        List<Kept> kept,
        long spareBytes,
        List<String> takenAddresses,
        @Nullable Details details) {
    public static final String COMMAND = "_configsvrHostReport";

    /** The internal command with which a host's router returns its {@link Identity}. */
    public static final String IDENTIFY = "_ostrakaHost";

    /**
     * The part of a report that needs config servers of this release.
     *
     * @param requested the options that an operator has given, and that the cluster has not stored yet
     */
    public record Details(HostProfile requested, List<Problem> problems) {}

    /** A problem that a host has found by itself, as {@code listHosts} shows it. */
    public record Problem(String code, String title, String detail) {}

    /**
     * Who a host is.
     *
     * @param configServers the connection string, once the host belongs to a cluster that others can join
     * @param initializing whether {@code ostraka init} is creating a cluster on it
     */
    public record Identity(
            String hostId,
            @Nullable String cluster,
            @Nullable String configServers,
            boolean initializing) {}

    /**
     * A member on the host.
     *
     * @param state its state in {@code rs.status()}, or DOWN
     * @param stateMillis how long it has had that state
     * @param error why it has stopped
     * @param failedEntry whether it has stopped at a log entry that it cannot apply
     * @param leading present on a primary
     */
    public record Local(
            String set,
            boolean config,
            String address,
            MemberState state,
            long stateMillis,
            @Nullable String error,
            boolean failedEntry,
            @Nullable Leading leading) {
        /** An empty member that no primary has contacted for this long does not delay other copies. */
        private static final long FIRST_CONTACT_MILLIS = 30_000;

        public boolean isReceivingCopy() {
            return state == MemberState.STARTUP2
                    || (stateMillis < FIRST_CONTACT_MILLIS
                            && (state == MemberState.STARTUP || (state == MemberState.DOWN && error == null)));
        }
    }

    /**
     * What a primary knows.
     *
     * @param bytes the size of its files, which a copy needs
     * @param finishedStep the number of the last step that it has completed
     * @param blocker why the current step makes no progress
     */
    public record Leading(
            PrimaryView view,
            long bytes,
            int finishedStep,
            @Nullable String blocker,
            long blockedMillis) {}

    /** The directory of a former member, and why it is still there. */
    public record Kept(String set, String directory, String reason) {}

    public HostProfile requested() {
        return details == null ? HostProfile.OMITTED : details.requested();
    }

    /** Returns the options that the cluster must store. What it has stored outranks what an older copy of the host remembers. */
    HostProfile profile(@Nullable HostProfile stored) {
        HostProfile remembered = new HostProfile(locality, zones, shards);
        return details == null ? remembered : details.requested().over(stored).over(remembered);
    }

    public Optional<Local> member(String set) {
        return members.stream().filter(member -> member.set().equals(set)).findFirst();
    }
}
