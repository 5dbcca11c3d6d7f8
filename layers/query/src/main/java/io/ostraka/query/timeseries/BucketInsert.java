package io.ostraka.query.timeseries;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Runs an insert into {@code system.buckets}: unpacks a few megabytes at a time and reports errors by bucket. */
@NullMarked
public final class BucketInsert {
    private static final int BATCH_BYTES = 4 << 20;
    private static final int BATCH_MEASUREMENTS = 10_000;

    private final boolean ordered;
    private final Function<List<RawDocument>, RawDocument> insert;
    private final List<RawDocument> batch = new ArrayList<>();
    private final List<Integer> bucketOf = new ArrayList<>();
    private final NavigableMap<Integer, BsonDocument> errors = new TreeMap<>();
    private final BsonDocument reply = new BsonDocument("n", new BsonInt32(0));
    private long batchBytes;

    private BucketInsert(boolean ordered, Function<List<RawDocument>, RawDocument> insert) {
        this.ordered = ordered;
        this.insert = insert;
    }

    /**
     * Inserts the measurements of the buckets and returns the command's reply.
     *
     * @param insert inserts measurements and returns the reply of an {@code insert} command
     */
    public static RawDocument run(
            TimeSeries series,
            List<RawDocument> buckets,
            boolean ordered,
            Function<List<RawDocument>, RawDocument> insert) {
        BucketInsert run = new BucketInsert(ordered, insert);
        for (int i = 0; i < buckets.size() && !run.isStopped(); i++) {
            run.add(series, i, buckets.get(i));
        }
        run.flush();
        return run.finish(buckets.size());
    }

    private boolean isStopped() {
        return ordered && !errors.isEmpty();
    }

    private void add(TimeSeries series, int index, RawDocument bucket) {
        List<RawDocument> measurements;
        try {
            measurements = BucketCodec.unpackWithIds(series, bucket);
        } catch (CommandException malformed) {
            BsonDocument error = malformed.toReply();
            error.remove("ok");
            errors.put(index, error);
            return;
        }
        for (int i = 0; i < measurements.size() && !isStopped(); i++) {
            batch.add(measurements.get(i));
            bucketOf.add(index);
            batchBytes += measurements.get(i).size();
            if (batchBytes >= BATCH_BYTES || batch.size() == BATCH_MEASUREMENTS) {
                flush();
            }
        }
    }

    private void flush() {
        if (batch.isEmpty()) {
            return;
        }
        BsonDocument result = insert.apply(List.copyOf(batch)).toBson();
        for (BsonValue error : result.getArray("writeErrors", new BsonArray())) {
            errors.putIfAbsent(
                    bucketOf.get(error.asDocument().getNumber("index").intValue()), error.asDocument());
        }
        if (result.containsKey("writeConcernError")) {
            reply.put("writeConcernError", result.get("writeConcernError"));
        }
        batch.clear();
        bucketOf.clear();
        batchBytes = 0;
    }

    private RawDocument finish(int buckets) {
        reply.put("n", new BsonInt32(isStopped() ? errors.firstKey() : buckets - errors.size()));
        if (!errors.isEmpty()) {
            reply.put(
                    "writeErrors",
                    new BsonArray(errors.entrySet().stream()
                            .limit(ordered ? 1 : errors.size())
                            .map(error -> error.getValue().append("index", new BsonInt32(error.getKey())))
                            .toList()));
        }
        return RawDocument.of(reply);
    }
}
