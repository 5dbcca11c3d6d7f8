package io.ostraka.replicaset;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A change of one replica set: first a new member, then the preferred primary, then a removal. Each part is optional. Any
 * primary can continue it, and decides from its own fresh view whether the removal is safe.
 *
 * @param minVoters the number of voters, and of caught-up voters, that the removal must not go below
 * @param nonVoting true if the change is one of non-voting members; otherwise null
 */
@NullMarked
public record MemberChange(
        @Nullable String add,
        @Nullable String preferred,
        @Nullable String remove,
        int minVoters,
        @Nullable Boolean nonVoting) {
    private static final double NORMAL_PRIORITY = 1;
    private static final double PREFERRED_PRIORITY = 2;
    private static final long HANDOVER_MILLIS = 5_000;

    /** What the primary must do next. */
    public enum Action {
        ADD,
        AWAIT_CATCH_UP,
        /** Removing the member would leave too few caught-up voters. */
        AWAIT_OTHERS,
        REMOVE,
        FINISH
    }

    public MemberChange(@Nullable String add, @Nullable String preferred, @Nullable String remove, int minVoters) {
        this(add, preferred, remove, minVoters, null);
    }

    public static MemberChange ofNonVoters(@Nullable String add, @Nullable String remove) {
        // The minimum keeps this from removing a member that an operator has given a vote meanwhile.
        return new MemberChange(add, null, remove, Integer.MAX_VALUE, true);
    }

    public boolean changesVoters() {
        return !Boolean.TRUE.equals(nonVoting);
    }

    /** Whether there is a new member that has yet to finish its initial sync. */
    public boolean awaitsNewMember(PrimaryView view) {
        // A recovery can have given a vote to a member that was added without one.
        return add != null && !view.isCaughtUp(add) && (changesVoters() || !view.isListening(add));
    }

    public Action next(PrimaryView view) {
        if (add != null && awaitsNewMember(view)) {
            return view.member(add).isEmpty() ? Action.ADD : Action.AWAIT_CATCH_UP;
        }
        // A concurrent change can have removed another voter already.
        if (remove == null
                || view.member(remove)
                        .filter(member -> !member.votes() || view.voters() > minVoters)
                        .isEmpty()) {
            return Action.FINISH;
        }
        return view.isCaughtUp(remove) && view.caughtUpWithout(remove) < minVoters
                ? Action.AWAIT_OTHERS
                : Action.REMOVE;
    }

    /** Takes the next action on the primary, and returns whether the change is complete. Throws what blocks it. */
    public boolean advance(ReplicaSet set, PrimaryView view, Operation operation) {
        Action action = next(view);
        switch (action) {
            case ADD -> add(set, Objects.requireNonNull(add), operation);
            case AWAIT_CATCH_UP -> checkReplies(view, Objects.requireNonNull(add));
            case AWAIT_OTHERS ->
                throw ErrorCode.OPERATION_FAILED.because(
                        "%s stays until %d other voters have caught up", Objects.requireNonNull(remove), minVoters);
            case REMOVE -> {
                prefer(set, operation);
                remove(set, Objects.requireNonNull(remove), operation);
            }
            case FINISH -> prefer(set, operation);
        }
        return action == Action.FINISH;
    }

    private static void checkReplies(PrimaryView view, String address) {
        long silence = view.member(address).orElseThrow().silenceMillis();
        if (silence == PrimaryView.UNKNOWN || silence > ReplicaSet.ASKS_MILLIS) {
            throw ErrorCode.OPERATION_FAILED.because("The primary is not in contact with the new member %s", address);
        }
    }

    private void add(ReplicaSet set, String address, Operation operation) {
        if (set.monitor().probeHost(address, operation).isEmpty()) {
            throw ErrorCode.HOST_UNREACHABLE.because("The primary cannot reach the new member %s", address);
        }
        ReplicaSetConfig config = config(set);
        int id = IntStream.iterate(0, n -> n + 1)
                .filter(n -> config.member(n).isEmpty())
                .findFirst()
                .orElseThrow();
        ReplicaSetConfig.Member added = new ReplicaSetConfig.Member(
                id, address, changesVoters() ? NORMAL_PRIORITY : 0, changesVoters(), false, new BsonDocument());
        store(
                set,
                config,
                Stream.concat(config.members().stream(), Stream.of(added)).toList(),
                operation);
    }

    /** Changes only the two priorities that hosts use, so that an operator's choice stays. */
    private void prefer(ReplicaSet set, Operation operation) {
        if (preferred == null) {
            return;
        }
        ReplicaSetConfig config = config(set);
        List<ReplicaSetConfig.Member> members = config.members().stream()
                .map(member -> member.priority() == NORMAL_PRIORITY || member.priority() == PREFERRED_PRIORITY
                        ? new ReplicaSetConfig.Member(
                                member.id(),
                                member.host(),
                                member.host().equals(preferred) ? PREFERRED_PRIORITY : NORMAL_PRIORITY,
                                member.votes(),
                                member.hidden(),
                                member.tags(),
                                member.horizons())
                        : member)
                .toList();
        store(set, config, members, operation);
    }

    private static void remove(ReplicaSet set, String address, Operation operation) {
        if (address.equals(set.configuredAddress())) {
            set.handOver().stepDown(HANDOVER_MILLIS, 2 * HANDOVER_MILLIS, /* force= */ false, operation);
            return;
        }
        ReplicaSetConfig config = config(set);
        store(
                set,
                config,
                config.members().stream()
                        .filter(member -> !member.host().equals(address))
                        .toList(),
                operation);
    }

    static ReplicaSetConfig config(ReplicaSet set) {
        return set.config().orElseThrow(ReplicaSet::notInitialized);
    }

    static void store(
            ReplicaSet set, ReplicaSetConfig config, List<ReplicaSetConfig.Member> members, Operation operation) {
        if (!members.equals(config.members())) {
            var _ = set.changes()
                    .reconfigure(
                            config.withMembers(members).with(config.version() + 1, config.term()), false, operation);
        }
    }
}
