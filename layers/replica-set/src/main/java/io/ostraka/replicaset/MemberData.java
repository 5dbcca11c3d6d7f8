package io.ostraka.replicaset;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The member's replicated data, as far as replica set management uses it. Thread-safe. */
@NullMarked
public interface MemberData {
    /** Returns a document of {@code admin.system.replset} by its {@code _id}. */
    Optional<RawDocument> findRaw(BsonValue id);

    default Optional<BsonDocument> find(BsonValue id) {
        return findRaw(id).map(RawDocument::toBson);
    }

    /** Commits changes to {@code admin.system.replset} atomically. Even an empty write first waits for earlier ones. */
    void write(List<BsonDocument> upserts, List<BsonValue> deletedIds, Operation operation);

    /** Commits documents of {@code admin.system.replset}, but only in the term in which they were derived. */
    void update(Supplier<List<BsonDocument>> upserts, Operation operation);

    /** The last positions of the latest terms whose end this process has applied. */
    List<LogPosition> termEnds();

    /** Whether the member stores only users, roles and what a server of its kind writes by itself. */
    boolean holdsOnlyUsers(boolean configServer);

    /** Records that any writes from after a cluster time until now are lost, so that change streams do not resume among them. */
    void removeHistoryAfter(long time, Operation operation);

    /** The enabled data format version. */
    int format();

    void enableFormat(int version, Operation operation);

    /** The cluster time of the last applied write. */
    long time();

    /** The term of the last applied write. */
    long term();

    /** The state machine, with the log that it uses at present. */
    ReplicatedState state();

    /** Prepares the state machine for a group of one, which has no Raft log. */
    ReplicatedState withLocalLog();

    ReplicatedState withRaftLog();

    /** Encodes a proposal that changes nothing. */
    byte[] noOp();
}
