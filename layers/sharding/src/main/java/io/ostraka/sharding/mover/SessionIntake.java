package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.write.SessionRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Takes over records of retryable writes that a donor has sent. */
public final class SessionIntake {
    /** Records stored with one proposal, which costs a round trip to the secondaries. */
    private static final int SESSIONS_AT_ONCE = 1_000;

    private SessionIntake() {}

    /** Merges them with this shard's records, and adds {@code also} to the collections that each has written. */
    static void merge(MoverParts parts, List<RawDocument> received, Optional<UUID> also) {
        List<SessionRecord> records = new ArrayList<>();
        for (RawDocument each : received) {
            SessionRecord record = SessionRecord.of(each);
            records.add(also.map(uuid -> concerning(record, uuid)).orElse(record));
            if (records.size() == SESSIONS_AT_ONCE) {
                new SessionWriter(parts.writes()).merge(records, parts.batchWrite());
                records.clear();
            }
        }
        new SessionWriter(parts.writes()).merge(records, parts.batchWrite());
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
