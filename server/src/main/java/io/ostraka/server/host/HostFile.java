package io.ostraka.server.host;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.hosts.HostOrders;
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
 */
@NullMarked
public record HostFile(
        String address,
        @Nullable String cluster,
        @Nullable ObjectId catalogId,
        boolean initializing,
        @Nullable String configServers,
        List<String> hosts,
        List<Member> members) {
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
        return new HostFile(address, null, null, false, null, List.of(), List.of());
    }

    HostFile inCluster(String id, boolean unfinished, String config, List<String> others) {
        return new HostFile(address, id, catalogId, unfinished, config, others, members);
    }

    HostFile following(HostOrders orders) {
        return new HostFile(
                address,
                orders.cluster(),
                orders.catalogId(),
                initializing,
                orders.configServers(),
                orders.hosts(),
                members);
    }

    HostFile with(Member member) {
        return new HostFile(
                address,
                cluster,
                catalogId,
                initializing,
                configServers,
                hosts,
                Stream.concat(without(member.set()).members.stream(), Stream.of(member))
                        .toList());
    }

    HostFile without(String set) {
        return new HostFile(
                address,
                cluster,
                catalogId,
                initializing,
                configServers,
                hosts,
                members.stream().filter(member -> !member.set().equals(set)).toList());
    }

    Optional<Member> member(String set) {
        return members.stream().filter(member -> member.set().equals(set)).findFirst();
    }
}
