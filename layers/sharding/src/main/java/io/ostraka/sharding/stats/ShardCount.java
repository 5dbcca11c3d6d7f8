package io.ostraka.sharding.stats;

/** What a shard counts, under the names MongoDB shows them by. */
public enum ShardCount {
    STALE("countStaleConfigErrors"),
    DONATIONS_STARTED("countDonorMoveChunkStarted"),
    DONATIONS_COMMITTED("countDonorMoveChunkCommitted"),
    DONATIONS_ABORTED("countDonorMoveChunkAborted"),
    DONATION_MILLIS("totalDonorMoveChunkTimeMillis"),
    CLONE_MILLIS("totalDonorChunkCloneTimeMillis"),
    COMMIT_MILLIS("totalCriticalSectionCommitTimeMillis"),
    BLOCKED_MILLIS("totalCriticalSectionTimeMillis"),
    RECIPIENT_BLOCKED_MILLIS("totalRecipientCriticalSectionTimeMillis"),
    DOCUMENTS_CLONED("countDocsClonedOnRecipient"),
    BYTES_CLONED("countBytesClonedOnRecipient"),
    DOCUMENTS_FOLLOWED("countDocsClonedOnCatchUpOnRecipient"),
    BYTES_FOLLOWED("countBytesClonedOnCatchUpOnRecipient"),
    DOCUMENTS_GIVEN("countDocsClonedOnDonor"),
    BYTES_GIVEN("countBytesClonedOnDonor"),
    RECEIPTS_STARTED("countRecipientMoveChunkStarted"),
    DOCUMENTS_DELETED("countDocsDeletedByRangeDeleter"),
    BYTES_DELETED("countBytesDeletedByRangeDeleter"),
    /** Times a move went back to following, as writers could not be held off for long enough. */
    STEPS_BACK("countDonorMoveChunkLockTimeout"),
    SHAPE_CHANGED("countDonorMoveChunkAbortConflictingIndexOperation"),
    RESUMED("unfinishedMigrationFromPreviousPrimary");

    private final String shown;

    ShardCount(String shown) {
        this.shown = shown;
    }

    String shown() {
        return shown;
    }
}
