package io.ostraka.node.set;

import io.ostraka.core.operation.Operation;
import io.ostraka.storage.directory.DeletionSpace;
import io.ostraka.storage.directory.DeletionSpace.Headroom;
import io.ostraka.storage.directory.DiskReserve.Capacity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Makes the primary reject writes that only a minority has disk space for. */
@NullMarked
public final class MemberDisks {
    /** The field in which a member reports that it has reached its disk reserve. */
    static final String FULL_FIELD = "diskFull";

    /** The field in which a member reports the largest write that fits. Earlier releases omit it. */
    static final String CAPACITY_FIELD = "diskCapacity";

    /** The field in which a secondary reports that it has paused replication. Earlier releases omit it. */
    static final String PAUSED_FIELD = "diskPaused";

    /** The field in which a member reports its {@link Headroom}. Earlier releases omit it. */
    static final String HEADROOM_FIELD = "diskHeadroom";

    /** Once a majority has this capacity, the remaining members are not polled. */
    private static final long AMPLE_BYTES = 1L << 30;

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Deletions since the last poll count at their worst case, so rare polls would reject deletions that fit. */
    private static final Duration HEADROOM_INTERVAL = Duration.ofMillis(100);

    private MemberDisks() {}

    /** Whether this member has paused replication for lack of disk space. */
    public static boolean isPaused(ReplicaSet set) {
        return set.state() != MemberState.PRIMARY
                && set.raft().filter(raft -> !raft.files().hasRoom()).isPresent();
    }

    /** Whether another member's status reports that it has paused replication for lack of disk space. */
    public static boolean isPaused(BsonDocument status) {
        return BsonBoolean.TRUE.equals(status.get(PAUSED_FIELD));
    }

    /** Polls the other voting members until the operation is killed. */
    public static void watch(ReplicaSet set, Operation operation) {
        try {
            while (true) {
                if (!set.group().isAlone()) {
                    poll(set, operation);
                }
                operation.sleep(POLL_INTERVAL);
            }
        } finally {
            set.parts().reserve().setFullMembers(List.of());
            set.parts().reserve().setPausedMembers(List.of());
            set.parts().reserve().setMajorityCapacity(Capacity.UNLIMITED);
            set.parts().reserve().deletions().limitBy(Optional.empty());
        }
    }

    /** Polls the secondary that limits deletions. It runs beside {@link #watch}, which an unreachable member delays. */
    public static void watchHeadroom(ReplicaSet set, Operation operation) {
        DeletionSpace deletions = set.parts().reserve().deletions();
        while (true) {
            operation.sleep(set.group().isAlone() ? POLL_INTERVAL : HEADROOM_INTERVAL);
            long admitted = deletions.admittedBytes();
            deletions
                    .limitingHost()
                    .flatMap(host -> voters(set).stream()
                            .filter(member -> member.host().equals(host))
                            .findFirst())
                    .flatMap(member -> set.about(member, operation).map(status -> headroom(member, status, admitted)))
                    .ifPresent(deletions::refresh);
        }
    }

    private static Headroom headroom(SetConfig.Member member, BsonDocument status, long admitted) {
        return new Headroom(
                member.host(),
                status.getInt64(HEADROOM_FIELD, new BsonInt64(Long.MAX_VALUE)).getValue(),
                admitted);
    }

    private static List<SetConfig.Member> voters(ReplicaSet set) {
        return set.config().map(SetConfig::members).orElse(List.of()).stream()
                .filter(SetConfig.Member::votes)
                .toList();
    }

    private static void poll(ReplicaSet set, Operation operation) {
        List<SetConfig.Member> voters = voters(set);
        DeletionSpace deletions = set.parts().reserve().deletions();
        List<Headroom> headrooms = new ArrayList<>();
        List<String> full = new ArrayList<>();
        List<String> paused = new ArrayList<>();
        List<Capacity> withSpace = new ArrayList<>(List.of(Capacity.UNLIMITED));
        int majority = voters.size() / 2 + 1;
        for (SetConfig.Member member : voters) {
            if (!set.self().equals(Optional.of(member))) {
                long admitted = deletions.admittedBytes();
                Optional<BsonDocument> status = set.about(member, operation);
                if (status.isPresent() && isPaused(status.get())) {
                    paused.add(member.host());
                }
                if (status.isPresent() && BsonBoolean.TRUE.equals(status.get().get(FULL_FIELD))) {
                    full.add(member.host());
                    if (new MemberProbe(member.host(), status.get()).acknowledgesWrites()) {
                        headrooms.add(headroom(member, status.get(), admitted));
                    }
                } else if (status.isPresent() && new MemberProbe(member.host(), status.get()).acknowledgesWrites()) {
                    long bytes = status.get()
                            .getInt64(CAPACITY_FIELD, new BsonInt64(Long.MAX_VALUE))
                            .getValue();
                    withSpace.add(new Capacity(member.host(), bytes));
                }
            }
            if (withSpace.stream().filter(each -> each.bytes() >= AMPLE_BYTES).count() >= majority) {
                break;
            }
        }
        withSpace.sort(Comparator.comparingLong(Capacity::bytes).reversed());
        boolean enough = withSpace.size() >= majority;
        set.parts().reserve().setMajorityCapacity(enough ? withSpace.get(majority - 1) : Capacity.UNLIMITED);
        int replicating = withSpace.size() + full.size() - paused.size();
        set.parts().reserve().setPausedMembers(replicating >= majority ? List.of() : paused);
        set.parts().reserve().setFullMembers(enough ? List.of() : full);
        // The majority takes the missing members from those with the most headroom.
        Comparator<Headroom> bySize = Comparator.comparingLong(Headroom::bytes);
        deletions.limitBy(headrooms.stream()
                .sorted(bySize.reversed())
                .limit(Math.max(0, majority - withSpace.size()))
                .min(bySize));
    }
}
