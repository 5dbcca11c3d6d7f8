package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * The latest attempt of each session's retryable write without the shard key. A router announces an attempt to all
 * candidate shards before it writes to one, so a delayed earlier attempt cannot modify a second document. Thread-safe.
 */
@NullMarked
public final class WriteAttempts {
    /** An entry takes about 200 bytes. */
    private static final int MAX_SESSIONS = 20_000;

    private static final int RETENTION_SECONDS = 3_600;

    private final LinkedHashMap<RawDocument, BsonTimestamp> latest = new LinkedHashMap<>();
    /** Attempts up to this time may have been superseded under an earlier primary, or by an evicted entry. */
    private BsonTimestamp floor;

    WriteAttempts(long termStart) {
        floor = new BsonTimestamp(termStart);
    }

    /** Supersedes the session's earlier attempts. */
    public synchronized void announce(RawDocument lsid, BsonTimestamp attempt) {
        if (attempt.compareTo(latest.getOrDefault(lsid, floor)) <= 0) {
            throw superseded();
        }
        latest.putLast(lsid, attempt);
        while (latest.size() > HeapShare.scaled(MAX_SESSIONS)
                || attempt.getTime() - latest.firstEntry().getValue().getTime() > RETENTION_SECONDS) {
            floor = Collections.max(List.of(floor, latest.pollFirstEntry().getValue()));
        }
    }

    /** Throws unless this is the session's latest attempt. The caller holds the session's lock. */
    public synchronized void check(RawDocument lsid, BsonTimestamp attempt) {
        if (!attempt.equals(latest.get(lsid))) {
            throw superseded();
        }
    }

    /** StaleConfig makes the router start a new attempt. */
    private static CommandException superseded() {
        return ErrorCode.STALE_CONFIG.because(
                "A later attempt of this retryable write has started, or the primary has changed");
    }
}
