package io.ostraka.node.command.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.timeseries.BucketCodec;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.query.update.OplogDiff;
import java.nio.ByteBuffer;
import java.util.HashSet;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNumber;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies the diff of an oplog entry to a bucket. In {@code sdata.b}, {@code {o, d}} replaces a compressed column from offset o. */
@NullMarked
final class BucketDiff {
    private BucketDiff() {}

    /** Returns the bucket itself if it already has the measurements that the diff appends. */
    static RawDocument apply(TimeSeries series, RawDocument bucket, RawDocument diff) {
        BsonDocument plain = diff.toBson().clone();
        BsonDocument stored = bucket.toBson();
        if (!(plain.get("sdata") instanceof BsonDocument data && data.remove("b") instanceof BsonDocument columns)) {
            return applyPlain(bucket, plain);
        }
        if (count(section(section(plain, "scontrol"), "u")) <= count(section(stored, "control"))) {
            return bucket;
        }
        BsonDocument updated = section(data, "u");
        columns.forEach((name, change) ->
                updated.put(name, patched(name, section(stored, "data").get(name), change)));
        data.put("u", updated);
        RawDocument after = applyPlain(bucket, plain);
        if (!new HashSet<>(BucketCodec.unpack(series, after)).containsAll(BucketCodec.unpack(series, bucket))) {
            throw ErrorCode.BAD_VALUE.because(
                    "The oplog entry is for another version of time series bucket %s", stored.get("_id"));
        }
        return after;
    }

    private static RawDocument applyPlain(RawDocument bucket, BsonDocument diff) {
        RawDocument raw = RawDocument.of(diff);
        OplogDiff.validate(raw);
        return OplogDiff.apply(bucket, raw);
    }

    private static BsonBinary patched(String name, @Nullable BsonValue column, BsonValue change) {
        if (!(column instanceof BsonBinary old
                && change instanceof BsonDocument patch
                && patch.get("o") instanceof BsonInt32 offset
                && patch.get("d") instanceof BsonBinary tail
                && offset.getValue() >= 0
                && offset.getValue() <= old.getData().length)) {
            throw ErrorCode.BAD_VALUE.because(
                    "The oplog entry does not fit column '%s' of its time series bucket", name);
        }
        return new BsonBinary(
                old.getType(),
                ByteBuffer.allocate(offset.getValue() + tail.getData().length)
                        .put(old.getData(), 0, offset.getValue())
                        .put(tail.getData())
                        .array());
    }

    private static BsonDocument section(BsonDocument document, String name) {
        return document.get(name) instanceof BsonDocument section ? section : new BsonDocument();
    }

    private static long count(BsonDocument control) {
        return control.get("count") instanceof BsonNumber count ? count.longValue() : Long.MAX_VALUE;
    }
}
