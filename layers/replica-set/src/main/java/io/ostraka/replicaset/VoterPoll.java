package io.ostraka.replicaset;

import io.ostraka.core.operation.Operation;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.raft.RaftGroup;
import java.util.Objects;
import org.bson.BsonArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Polls the voters for a member that does not stand for election. Others learn from the replies to their vote requests that
 * they were removed, or that their group was replaced. Thread-safe.
 */
@NullMarked
final class VoterPoll {
    private final ReplicaSet set;

    /** The end of this member's log when a primary did not list it. Any later entry makes that report obsolete. */
    private volatile @Nullable LogPosition removedAt;

    VoterPoll(ReplicaSet set) {
        this.set = set;
    }

    boolean missedRemoval() {
        LogPosition position = removedAt;
        return position != null
                && set.raft()
                        .filter(raft ->
                                raft.hasEnded() || position.equals(raft.log().end()))
                        .isPresent();
    }

    void poll(RaftGroup raft, Operation operation) {
        if (raft.hasEnded()
                || set.self()
                        .filter(self -> !self.votes() || !raft.elections().canWin())
                        .isEmpty()) {
            return;
        }
        LogPosition end = raft.log().end();
        set.config().stream()
                .flatMap(config -> config.members().stream())
                .filter(ReplicaSetConfig.Member::votes)
                .flatMap(member -> set.monitor().probeHost(member.host(), operation).stream())
                .forEach(found -> received(found, end));
    }

    private void received(MemberProbe voter, LogPosition end) {
        set.superseded().received(voter.status().getArray(SupersededGroups.FIELD, new BsonArray()));
        if (voter.state() == MemberState.PRIMARY && voter.isInGroupOf(set) && voter.isAheadOf(end)) {
            LogPosition position = voter.hasMember(set.parts().self()) ? null : end;
            if (!Objects.equals(position, removedAt)) {
                removedAt = position;
                set.group().tell();
            }
        }
    }
}
