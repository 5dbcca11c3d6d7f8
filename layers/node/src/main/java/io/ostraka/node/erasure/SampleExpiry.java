package io.ostraka.node.erasure;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.WriteLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import org.bson.BsonDateTime;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Deletes sampled queries before their TTL index does. */
@NullMarked
public final class SampleExpiry {
    public static final Namespace SAMPLES = new Namespace("config", "sampledQueries");

    /** The time from a sample's creation to its {@code expireAt}. */
    public static final Duration LIFETIME = Duration.ofDays(7);

    private SampleExpiry() {}

    /** Returns the creation time of the oldest sample that is left, or {@link Long#MAX_VALUE}. */
    static long deleteOlder(AtomicWrite writer, Snapshots snapshots, long beforeMillis, Operation operation) {
        List<BsonValue> old = new ArrayList<>();
        long oldest = Long.MAX_VALUE;
        try (Snapshot snapshot = snapshots.open()) {
            Optional<CollectionEntry> collection = snapshot.find(SAMPLES);
            if (collection.isEmpty()) {
                return oldest;
            }
            try (RecordCursor rows = snapshot.stored(collection.get()).scan()) {
                while (rows.next()) {
                    long created = rows.document().get("expireAt") instanceof BsonDateTime end
                            ? end.getValue() - LIFETIME.toMillis()
                            : 0;
                    if (created < beforeMillis) {
                        old.add(rows.document().get("_id"));
                    } else {
                        oldest = Math.min(oldest, created);
                    }
                }
            }
        }
        for (List<BsonValue> batch : old.stream()
                .gather(Gatherers.windowFixed(WriteLimits.BACKGROUND_DOCUMENTS))
                .toList()) {
            var _ = writer.run(List.of(SAMPLES), List.of(), operation, write -> {
                batch.forEach(id -> write.delete(SAMPLES, id));
                return true;
            });
        }
        return oldest;
    }
}
