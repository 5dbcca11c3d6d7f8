package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.sharding.protocol.CopyReplies.SessionBatch;
import io.ostraka.sharding.protocol.SessionPartsRequest;
import io.ostraka.sharding.protocol.SessionPartsRequest.Range;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.bson.BsonDocument;

/** Merges the session records that one donor sends with this shard's. Not thread-safe. */
final class SessionIntake {
    /** Records stored with one proposal, which costs a round trip to the secondaries. */
    private static final int SESSIONS_AT_ONCE = 1_000;

    /** The parts of a forgotten session are fetched again. */
    private static final int MAX_REMEMBERED = 10_000;

    /** The number of a txnNumber's parts that have been merged. */
    private record Progress(long number, int parts) {}

    private final CopyJobs jobs;
    private final CopyTarget target;
    private final Optional<UUID> newUuid;
    private final Function<BsonDocument, RawDocument> donor;
    private final SequencedMap<RawDocument, Progress> merged = new LinkedHashMap<>();

    /** {@code newUuid} is added to the collections that each session has written. */
    SessionIntake(CopyJobs jobs, CopyTarget target, Optional<UUID> newUuid, Function<BsonDocument, RawDocument> donor) {
        this.jobs = jobs;
        this.target = target;
        this.newUuid = newUuid;
        this.donor = donor;
    }

    /** Stores the records, and fetches the overflow results that they refer to. Idempotent. */
    void merge(List<RawDocument> received) {
        for (int from = 0; from < received.size(); from += SESSIONS_AT_ONCE) {
            List<SessionRecord> records =
                    parse(received.subList(from, Math.min(received.size(), from + SESSIONS_AT_ONCE)));
            for (List<Range> missing = missingParts(records); !missing.isEmpty(); missing = missingParts(records)) {
                fetch(missing);
            }
            store(records);
        }
    }

    private void store(List<SessionRecord> records) {
        target.sessions()
                .merge(records.stream().filter(target.expired().negate()).toList(), jobs.batchWrite());
    }

    private List<Range> missingParts(List<SessionRecord> records) {
        List<Range> missing = new ArrayList<>();
        for (SessionRecord record : records) {
            Progress progress = merged.get(record.lsid());
            int from = progress != null && progress.number() == record.number() ? progress.parts() : 0;
            if (from < record.parts()) {
                missing.add(new Range(record.lsid(), record.number(), from, record.parts()));
            }
        }
        return missing;
    }

    private void fetch(List<Range> ranges) {
        List<SessionRecord> fetched = parse(SessionBatch.parse(donor.apply(new SessionPartsRequest(ranges).toBson()))
                .sessions());
        store(fetched);
        for (int i = 0; i < fetched.size(); i++) {
            merged.putLast(
                    ranges.get(i).lsid(),
                    new Progress(ranges.get(i).number(), fetched.get(i).parts()));
            if (merged.size() > MAX_REMEMBERED) {
                merged.pollFirstEntry();
            }
        }
    }

    private List<SessionRecord> parse(List<RawDocument> received) {
        return received.stream()
                .map(SessionRecord::of)
                .map(record -> newUuid.map(uuid -> concerning(record, uuid)).orElse(record))
                .toList();
    }

    private static SessionRecord concerning(SessionRecord record, UUID collection) {
        Set<UUID> collections = new HashSet<>(record.collections());
        collections.add(collection);
        return new SessionRecord(
                record.lsid(),
                record.number(),
                record.wallMillis(),
                collections,
                record.parts(),
                record.runs(),
                record.committed());
    }
}
