package io.ostraka.node.erasure;

import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Something that can keep deleted data on a member. The constants' names are stored. */
@NullMarked
public enum ErasureHold {
    SESSIONS("sessionRecords", "The record of a retryable write can contain a document until its session expires."),
    SAMPLES("sampledQueries", "Sampled queries have not expired yet."),
    PREPARED("preparedTransaction", "A prepared transaction is waiting for its decision."),
    ORPHANS(
            "orphans",
            "A migration is running, or its orphaned documents have not been deleted. See config.rangeDeletions on this shard."),
    RESHARDING(
            "resharding",
            "A resharding keeps a second copy of a collection. Finish it, or run finalizeReshardCollection."),
    INDEX("indexRebuild", "An index of a time series is being rebuilt."),
    HISTORY("snapshotHistory", "A transaction or a long read still needs the snapshot history."),
    OPLOG("oplog", "The oplog is kept for a migration, a resharding or its minimum retention time."),
    BACKUP("backupLease", "A backup holds a lease on the log or on a checkpoint. Let it catch up, or stop it."),
    CURSOR("openCursor", "An open cursor or a running operation still reads older files."),
    RAFT_LOG("replicationLog", "The Raft log or a checkpoint is kept for a member that is absent or behind."),
    SEARCH("searchIndex", "A search index has not been rewritten yet."),
    DAMAGED(
            "damagedFiles",
            "The directory ostraka.damaged holds former files. Delete it once this member has resynced."),
    DIVERGED(
            "divergedFiles",
            "A directory named ostraka.diverged-* holds former files. Recover what you need, and delete it.");

    private final String reason;
    private final String detail;

    ErasureHold(String reason, String detail) {
        this.reason = reason;
        this.detail = detail;
    }

    BsonDocument toBson() {
        return describe(reason, detail);
    }

    static BsonDocument describe(String reason, String detail) {
        return new BsonDocument("reason", new BsonString(reason)).append("detail", new BsonString(detail));
    }
}
