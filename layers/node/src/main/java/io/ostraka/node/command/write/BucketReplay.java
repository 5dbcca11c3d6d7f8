package io.ostraka.node.command.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.query.timeseries.BucketCodec;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.bson.BsonNumber;
import org.bson.BsonObjectId;
import org.jspecify.annotations.NullMarked;

/** Replays a write to {@code system.buckets} as writes of measurements. Single use. */
@NullMarked
final class BucketReplay {
    private final CollectionEntry collection;
    private final TimeSeries series;
    private final RestoredBuckets restored;
    private final ReplayedWrites writes;
    private final long nowMillis;

    BucketReplay(Buckets buckets, RestoredBuckets restored, ReplayedWrites writes, long nowMillis) {
        collection = buckets.series();
        series = buckets.layout();
        this.restored = restored;
        this.writes = writes;
        this.nowMillis = nowMillis;
    }

    void insert(RawDocument bucket) {
        replace(known(bucket), bucket);
    }

    void update(RawDocument which, RawDocument object) {
        Optional<RawDocument> before = known(which);
        RawCursor diff = object.find("diff");
        if (object.find("$v") == null) {
            if (before.isEmpty() && !isOwn(object)) {
                checkNeverRestored(which);
            }
            replace(before, object);
        } else if (diff == null || !diff.isDocument()) {
            throw ErrorCode.BAD_VALUE.because(
                    "applyOps needs a diff or a replacement to update a bucket of %s", collection.namespace());
        } else if (before.isPresent()) {
            replace(before, BucketDiff.apply(series, before.get(), diff.document()));
        } else {
            checkNeverRestored(which);
        }
    }

    /** {@code measurement} is the key of the bucket's only measurement, which Ostraka's own entries have. */
    void delete(RawDocument which, Optional<RawDocument> measurement) {
        Optional<RawDocument> before = known(which);
        if (measurement.isPresent()) {
            writes.delete(collection.namespace(), List.of(measurement.get()));
        } else if (before.isPresent()) {
            deleteAll(BucketCodec.unpackWithIds(series, before.get()));
        } else if (!hasExpired(which)) {
            checkNeverRestored(which);
        }
        before.ifPresent(bucket -> restored.remove(collection.ident(), bucket.get("_id")));
    }

    private Optional<RawDocument> known(RawDocument withId) {
        return Optional.ofNullable(withId.get("_id")).flatMap(id -> restored.get(collection.ident(), id));
    }

    private void replace(Optional<RawDocument> before, RawDocument bucket) {
        Deque<RawDocument> added = new ArrayDeque<>(BucketCodec.unpackWithIds(series, bucket));
        List<RawDocument> old =
                before.map(found -> BucketCodec.unpackWithIds(series, found)).orElse(List.of());
        if (isOwn(bucket) && old.size() <= 1) {
            added.forEach(measurement -> writes.upsert(collection.namespace(), measurement));
        } else {
            List<RawDocument> removed = new ArrayList<>();
            for (RawDocument measurement : old) {
                if (!added.remove(measurement)) {
                    removed.add(measurement);
                }
            }
            deleteAll(removed);
            // A repeated _id, which MongoDB allows, fails the replay instead of replacing a measurement.
            writes.insert(collection.namespace(), List.copyOf(added));
        }
        restored.put(collection.ident(), bucket);
    }

    private void deleteAll(List<RawDocument> measurements) {
        writes.delete(
                collection.namespace(),
                measurements.stream()
                        .map(measurement -> new RawBuilder()
                                .put("_id", measurement.get("_id"))
                                .build())
                        .toList());
    }

    /** Whether Ostraka packed the bucket. Its time part depends on the granularity, so only the digest is compared. */
    private boolean isOwn(RawDocument bucket) {
        List<RawDocument> measurements = BucketCodec.unpack(series, bucket);
        return measurements.size() == 1
                && bucket.get("_id") instanceof BsonObjectId id
                && Arrays.equals(
                        id.getValue().toByteArray(),
                        4,
                        12,
                        BucketCodec.pack(series, measurements.getFirst().toBson())
                                .getObjectId("_id")
                                .getValue()
                                .toByteArray(),
                        4,
                        12);
    }

    /** This member deletes the measurements of an expired bucket by itself. */
    private boolean hasExpired(RawDocument which) {
        return which.get("_id") instanceof BsonObjectId id
                && collection.options().get("expireAfterSeconds") instanceof BsonNumber expiry
                && Integer.toUnsignedLong(id.getValue().getTimestamp())
                                + collection
                                        .options()
                                        .getDocument("timeseries")
                                        .getNumber("bucketMaxSpanSeconds")
                                        .longValue()
                                + expiry.longValue()
                        <= nowMillis / 1_000;
    }

    /** A dump lacks a bucket that was deleted while it ran, and the entries for that bucket then change nothing. */
    private void checkNeverRestored(RawDocument which) {
        if (!restored.isComplete(collection.ident())) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot replay a change of bucket %s of time series %s: Ostraka stores measurements, and remembers only the buckets that it restored last. Stop the writes to the time series during the dump, or use ostraka sync.",
                    which, collection.namespace());
        }
    }
}
