package io.ostraka.router.transaction;

import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Counts the transactions of a router's clients. Thread-safe. */
@NullMarked
final class RouterTransactionCounters {
    enum CommitType {
        NO_SHARDS("noShards"),
        SINGLE_SHARD("singleShard"),
        SINGLE_WRITE_SHARD("singleWriteShard"),
        READ_ONLY("readOnly"),
        TWO_PHASE("twoPhaseCommit"),
        RECOVER_WITH_TOKEN("recoverWithToken");

        private final String field;

        CommitType(String field) {
            this.field = field;
        }

        static CommitType of(int participants, int writers) {
            if (participants <= 1) {
                return participants == 0 ? NO_SHARDS : SINGLE_SHARD;
            }
            return switch (writers) {
                case 0 -> READ_ONLY;
                case 1 -> SINGLE_WRITE_SHARD;
                default -> TWO_PHASE;
            };
        }
    }

    private final Map<CommitType, Long> initiated = new EnumMap<>(CommitType.class);
    private final Map<CommitType, Long> successful = new EnumMap<>(CommitType.class);
    private final Map<CommitType, Long> durationNanos = new EnumMap<>(CommitType.class);
    private final Map<String, Long> abortCauses = new TreeMap<>();
    private long started;
    private long committed;
    private long aborted;
    private long participantsAtCommit;

    synchronized void started() {
        started++;
    }

    synchronized void aborted(String cause) {
        aborted++;
        abortCauses.merge(cause, 1L, Long::sum);
    }

    synchronized void initiated(CommitType type, int participants) {
        initiated.merge(type, 1L, Long::sum);
        participantsAtCommit += participants;
    }

    synchronized void committed(CommitType type, long nanos) {
        committed++;
        successful.merge(type, 1L, Long::sum);
        durationNanos.merge(type, nanos, Long::sum);
    }

    synchronized BsonDocument toBson() {
        BsonDocument types = new BsonDocument();
        for (CommitType type : CommitType.values()) {
            types.append(
                    type.field,
                    new BsonDocument("initiated", new BsonInt64(initiated.getOrDefault(type, 0L)))
                            .append("successful", new BsonInt64(successful.getOrDefault(type, 0L)))
                            .append(
                                    "successfulDurationMicros",
                                    new BsonInt64(durationNanos.getOrDefault(type, 0L) / 1_000)));
        }
        BsonDocument causes = new BsonDocument();
        abortCauses.forEach((cause, count) -> causes.append(cause, new BsonInt64(count)));
        return new BsonDocument("totalStarted", new BsonInt64(started))
                .append("totalCommitted", new BsonInt64(committed))
                .append("totalAborted", new BsonInt64(aborted))
                .append("abortCause", causes)
                .append("totalParticipantsAtCommit", new BsonInt64(participantsAtCommit))
                .append("commitTypes", types);
    }
}
