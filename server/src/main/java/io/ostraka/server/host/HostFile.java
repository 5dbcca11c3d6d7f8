package io.ostraka.server.host;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostProfile;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a host stores about itself. It starts from this alone.
 *
 * @param cluster null until the host has joined a cluster or created one
 * @param catalogId as in the orders; null until the first
 * @param initializing whether an {@code ostraka init} on this host has begun and not finished
 * @param hosts the addresses of the cluster's hosts
 * @param profile its options, as it was last given them or as the cluster has stored them
 * @param requested those of its options that were given, until the cluster has stored them
 */
@NullMarked
public record HostFile(
        String address,
        @Nullable String cluster,
        @Nullable ObjectId catalogId,
        boolean initializing,
        @Nullable String configServers,
        List<String> hosts,
        List<Member> members,
        @Nullable HostProfile profile,
        @Nullable HostProfile requested) {
    /** A member on this host. {@code initiate} is true only from the creation of its replica set to the initiation. */
    public record Member(String set, boolean config, String address, boolean initiate) {
        public Member {
            if (!set.matches("\\w[\\w.-]*")) {
                throw ErrorCode.BAD_VALUE.because(
                        "A host cannot hold the replica set '%s': its name must be usable as the name of a directory.",
                        set);
            }
        }
    }

    static HostFile empty(String address) {
        return new HostFile(address, null, null, false, null, List.of(), List.of(), null, null);
    }

    /** Returns the file of a host that {@code ostraka restore} creates. */
    public static HostFile restored(
            String address,
            String cluster,
            String configServers,
            List<String> hosts,
            List<Member> members,
            HostProfile profile) {
        return empty(address)
                .inCluster(cluster, false, configServers, hosts)
                .withMembers(members)
                .given(profile);
    }

    HostFile inCluster(String id, boolean unfinished, String config, List<String> others) {
        return new HostFile(address, id, catalogId, unfinished, config, others, members, profile, requested);
    }

    /** Returns this file after a start with some options. */
    HostFile given(HostProfile options) {
        if (options.over(profile).equals(HostProfile.OMITTED.over(profile))) {
            return this; // A host must be able to restart on a full disk.
        }
        return new HostFile(
                address,
                cluster,
                catalogId,
                initializing,
                configServers,
                hosts,
                members,
                options.over(profile),
                options.over(requested));
    }

    /** Returns this file with the cluster's values for the options that it lacks. */
    HostFile recalling(HostProfile stored) {
        return new HostFile(
                address,
                cluster,
                catalogId,
                initializing,
                configServers,
                hosts,
                members,
                HostProfile.OMITTED.over(profile).over(stored),
                requested);
    }

    HostFile following(HostOrders orders) {
        HostOrders.Details details = orders.details();
        return new HostFile(
                address,
                orders.cluster(),
                orders.catalogId(),
                initializing,
                orders.configServers(),
                orders.hosts(),
                members,
                details == null ? profile : details.profile(),
                details == null ? requested : null);
    }

    HostFile with(Member member) {
        return withMembers(Stream.concat(without(member.set()).members.stream(), Stream.of(member))
                .toList());
    }

    HostFile without(String set) {
        return withMembers(
                members.stream().filter(member -> !member.set().equals(set)).toList());
    }

    private HostFile withMembers(List<Member> next) {
        return new HostFile(address, cluster, catalogId, initializing, configServers, hosts, next, profile, requested);
    }

    Optional<Member> member(String set) {
        return members.stream().filter(member -> member.set().equals(set)).findFirst();
    }
}
