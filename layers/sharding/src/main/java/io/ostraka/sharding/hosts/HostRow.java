package io.ostraka.sharding.hosts;

import io.ostraka.wire.transport.HostAddresses;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.codecs.pojo.annotations.BsonId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A document of {@code config.hosts}.
 *
 * @param address of the host's router; its members use the next {@link #MAX_MEMBERS} ports
 * @param hostId changes when the host's directory is emptied
 * @param cluster the ID that {@code ostraka init} or a restore has given to the hosts
 * @param shards the number of shards that the host asks for
 * @param votes 0 if its members do not vote; otherwise null
 * @param replaces the address of the host in whose place it has joined. It stays, so that the host can restart with that option.
 * @param replacedBy the address of the host that takes over its members, while it is being removed
 */
@NullMarked
public record HostRow(
        @BsonId String address,
        String hostId,
        String cluster,
        String locality,
        List<String> zones,
        int shards,
        State state,
        @Nullable Integer votes,
        @Nullable String replaces,
        @Nullable String replacedBy) {
    public static final String COLLECTION = "hosts";
    public static final int MAX_MEMBERS = 19;

    /** Whether an operator has asked for the host's removal. */
    public enum State {
        ACTIVE,
        DRAINING,
        REMOVED
    }

    public static HostRow of(String address, String hostId, String cluster, HostProfile profile, State state) {
        return new HostRow(
                address,
                hostId,
                cluster,
                profile.localityOrDefault(),
                profile.zonesOrDefault(),
                profile.shardsOrDefault(),
                state,
                profile.isVoting() ? null : profile.votes(),
                profile.replacedHost().orElse(null),
                null);
    }

    /** Returns this host in another state, which ends its replacement. */
    public HostRow with(State next) {
        return of(address, hostId, cluster, HostProfile.of(this), next);
    }

    HostRow withReplacement(@Nullable String host) {
        return new HostRow(address, hostId, cluster, locality, zones, shards, state, votes, replaces, host);
    }

    /** Whether another host is taking over this one's members. That ends with the removal of either. */
    boolean isReplacedBy(HostRow other) {
        return other.address.equals(replacedBy) && address.equals(other.replaces) && other.state == State.ACTIVE;
    }

    public boolean isVoting() {
        return votes == null;
    }

    /** Returns the addresses at which the members of a host can listen. */
    public static List<String> memberAddresses(String host) {
        int port = port(host);
        String name = host.substring(0, host.lastIndexOf(':') + 1);
        return IntStream.rangeClosed(port + 1, port + MAX_MEMBERS)
                .mapToObj(each -> name + each)
                .toList();
    }

    public static int port(String address) {
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }

    /** Whether an address is one of this host's {@link #memberAddresses}. */
    public boolean holds(String member) {
        return holds(address, member);
    }

    /** Whether a member's address is one of the {@link #memberAddresses} of the host at another. */
    public static boolean holds(String address, String member) {
        int offset = port(member) - port(address);
        return offset > 0 && offset <= MAX_MEMBERS && HostAddresses.host(member).equals(HostAddresses.host(address));
    }

    /** Whether another host on the same machine would use one of this host's ports. */
    public boolean overlaps(String other) {
        return holds(other) || memberAddresses(other).contains(address);
    }
}
