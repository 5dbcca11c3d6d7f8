package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.MemberChange;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.codecs.pojo.annotations.BsonId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A document of {@code config.replicaSets}: a replica set whose members the cluster places. It is never deleted, so that
 * its name is not used again.
 *
 * @param config whether these are the config servers
 * @param founder the ID of the only host that may initiate it
 * @param home the host that should have its primary
 * @param members the addresses that its primary has last reported
 * @param steps the number of steps so far, which identifies the current one
 * @param avoid the host on which the last new member failed
 */
@NullMarked
public record ManagedSet(
        @BsonId String name,
        String cluster,
        boolean config,
        State state,
        @Nullable String founder,
        @Nullable String home,
        List<String> zones,
        List<String> members,
        int steps,
        @Nullable Step step,
        @Nullable String avoid) {
    public static final String COLLECTION = "replicaSets";

    /** The life of a replica set. It holds users' data only once it is active. */
    public enum State {
        NEW,
        GROWING,
        /** It has its voters, and waits to be added as a shard. */
        READY,
        ACTIVE,
        /** Its shard was removed, or it was lost before it became one. */
        RETIRED
    }

    /** Why a step is taken. */
    public enum Reason {
        REPAIR,
        GROWTH,
        SURPLUS,
        CANCELLED,
        DRAIN,
        ZONE,
        NON_VOTER,
        LOCALITY,
        HOME,
        BALANCE;

        String label() {
            return this == NON_VOTER ? "nonVoter" : name().toLowerCase(Locale.ROOT);
        }
    }

    /** The one change that a replica set is making. */
    public record Step(Reason reason, MemberChange change) {}

    /** Describes a shard that has no document yet. The result must not be stored. */
    static ManagedSet unrecorded(HostsState.Shard shard, String cluster) {
        return new ManagedSet(
                shard.set(), cluster, false, State.GROWING, null, null, shard.zones(), shard.members(), 0, null, null);
    }

    ManagedSet withState(State next) {
        return new ManagedSet(name, cluster, config, next, founder, home, zones, members, steps, step, avoid);
    }

    ManagedSet withMembers(List<String> addresses, List<String> inZones) {
        return new ManagedSet(name, cluster, config, state, founder, home, inZones, addresses, steps, step, avoid);
    }

    ManagedSet withStep(Reason reason, MemberChange change) {
        return new ManagedSet(
                name,
                cluster,
                config,
                state,
                founder,
                home,
                zones,
                members,
                steps + 1,
                new Step(reason, change),
                avoid);
    }

    ManagedSet withoutStep(@Nullable String newHome) {
        return new ManagedSet(name, cluster, config, state, founder, newHome, zones, members, steps, null, avoid);
    }

    ManagedSet avoiding(@Nullable String host) {
        return new ManagedSet(name, cluster, config, state, founder, home, zones, members, steps, step, host);
    }

    public boolean isLive() {
        return state != State.RETIRED;
    }

    /** Whether steps choose a preferred primary. The config servers get their first one from a preferred locality. */
    boolean hasPreferredPrimary() {
        return !config || home != null;
    }

    Optional<String> joining() {
        return Optional.ofNullable(step).map(current -> current.change().add());
    }

    /** Returns the addresses at which a member must run now. */
    List<String> assigned() {
        return isLive()
                ? Stream.concat(members.stream(), joining().stream()).distinct().toList()
                : List.of();
    }

    /** Returns the members as they will be after the current step. */
    List<String> planned() {
        return assigned().stream()
                .filter(member -> step == null || !member.equals(step.change().remove()))
                .toList();
    }
}
