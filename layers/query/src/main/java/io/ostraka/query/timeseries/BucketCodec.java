package io.ostraka.query.timeseries;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNumber;
import org.bson.BsonObjectId;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Converts between measurements and MongoDB's bucket documents. */
@NullMarked
public final class BucketCodec {
    /** Limits on what one bucket may expand to. MongoDB closes a bucket at 1,000 measurements or 12 MB. */
    private static final int MAX_MEASUREMENTS = 100_000;

    private static final int MAX_BYTES = 64 << 20;

    private final TimeSeries series;
    private final @Nullable RawCursor meta;
    private final Map<Integer, RawBuilder> rows = new TreeMap<>();
    private long bytes;

    private BucketCodec(TimeSeries series, @Nullable RawCursor meta) {
        this.series = series;
        this.meta = meta;
    }

    /** Returns an uncompressed bucket that holds one measurement. */
    public static BsonDocument pack(TimeSeries series, BsonDocument measurement) {
        long interval = series.roundingSeconds() * 1_000;
        long start = Math.floorDiv(measurement.getDateTime(series.timeField()).getValue(), interval) * interval;
        BsonDocument max = new BsonDocument();
        max.putAll(measurement);
        Optional<BsonValue> meta = series.metaField().map(max::remove);
        BsonDocument min = max.clone().append(series.timeField(), new BsonDateTime(start));
        BsonDocument data = new BsonDocument();
        max.forEach((name, value) -> data.put(name, new BsonDocument("0", value)));
        // MongoDB bounds time range scans by the time inside _id. The digest keeps the _id distinct and stable.
        BsonObjectId id = id(
                (int) (start / 1_000),
                series.identity(RawDocument.of(measurement)).toByteArray());
        BsonDocument bucket = new BsonDocument("_id", id)
                .append(
                        "control",
                        new BsonDocument("version", new BsonInt32(1))
                                .append("min", min)
                                .append("max", max));
        meta.ifPresent(value -> bucket.put("meta", value));
        return bucket.append("data", data);
    }

    /**
     * Returns the measurements of an uncompressed (version 1) or compressed (version 2 or 3) bucket.
     *
     * @throws CommandException if the bucket is malformed
     */
    public static List<RawDocument> unpack(TimeSeries series, RawDocument bucket) {
        RawCursor data = bucket.find("data");
        if (!(bucket.get("control") instanceof BsonDocument control) || data == null || !data.isDocument()) {
            throw invalid("'control' and 'data' must be documents");
        }
        int version = control.get("version") instanceof BsonNumber number ? number.intValue() : 0;
        if (version < 1 || version > 3) {
            throw invalid("control.version must be 1, 2 or 3");
        }
        BucketCodec codec = new BucketCodec(series, bucket.find("meta"));
        for (RawCursor column = data.document().cursor(); column.next(); ) {
            if (version == 1) {
                codec.readPlain(column);
            } else {
                codec.readCompressed(column);
            }
        }
        List<RawDocument> measurements =
                codec.rows.values().stream().map(RawBuilder::build).toList();
        if (!measurements.stream().allMatch(row -> row.get(series.timeField()) instanceof BsonDateTime)) {
            throw invalid("a measurement has no date in '" + series.timeField() + "'");
        }
        if (version > 1
                && !(control.get("count") instanceof BsonNumber count && count.longValue() == measurements.size())) {
            throw invalid("control.count is not the number of measurements");
        }
        return measurements;
    }

    /**
     * Returns the measurements to store for a bucket. One without an {@code _id}, which MongoDB allows, gets one from
     * its bucket and position, so that a later oplog entry can change it.
     */
    public static List<RawDocument> unpackWithIds(TimeSeries series, RawDocument bucket) {
        List<RawDocument> measurements = new ArrayList<>(unpack(series, bucket));
        if (!(bucket.get("_id") instanceof BsonObjectId bucketId)) {
            return measurements;
        }
        for (int position = 0; position < measurements.size(); position++) {
            RawDocument measurement = measurements.get(position);
            if (measurement.find("_id") == null) {
                byte[] source = ByteBuffer.allocate(16)
                        .put(bucketId.getValue().toByteArray())
                        .putInt(position)
                        .array();
                BsonObjectId id = id(bucketId.getValue().getTimestamp(), source);
                measurements.set(
                        position,
                        new RawBuilder().put("_id", id).elements(measurement).build());
            }
        }
        return measurements;
    }

    private static BsonObjectId id(int seconds, byte[] source) {
        UUID digest = UUID.nameUUIDFromBytes(source);
        return new BsonObjectId(new ObjectId(ByteBuffer.allocate(12)
                .putInt(seconds)
                .putLong(digest.getMostSignificantBits() ^ digest.getLeastSignificantBits())
                .flip()));
    }

    private void readPlain(RawCursor column) {
        String name = column.name();
        if (!column.isDocument()) {
            throw invalid("column '" + name + "' must be a document");
        }
        for (RawCursor value = column.document().cursor(); value.next(); ) {
            try {
                add(Integer.parseInt(value.name()), name, value);
            } catch (NumberFormatException _) {
                throw invalid("the keys of column '" + name + "' must be numbers");
            }
        }
    }

    private void readCompressed(RawCursor column) {
        String name = column.name();
        if (!(column.value() instanceof BsonBinary binary) || binary.getType() != CompressedColumn.SUBTYPE) {
            throw invalid("column '" + name + "' must be binData of subtype 7");
        }
        CompressedColumn values = new CompressedColumn(binary.getData());
        for (int row = 0; values.hasNext(); row++) {
            RawCursor value = values.next();
            charge(1); // Long runs of missing values also take time.
            if (value != null) {
                add(row, name, value);
            }
        }
    }

    private void add(int position, String name, RawCursor value) {
        RawBuilder row = rows.computeIfAbsent(position, _ -> new RawBuilder());
        int before = row.size();
        row.value(name, value);
        if (meta != null && series.metaField().isPresent() && name.equals(series.timeField())) {
            row.value(series.metaField().get(), meta);
        }
        charge(row.size() - before);
    }

    private void charge(int more) {
        bytes += more;
        if (bytes > MAX_BYTES || rows.size() > MAX_MEASUREMENTS) {
            throw invalid("it expands to more than " + MAX_MEASUREMENTS + " measurements or " + MAX_BYTES + " bytes");
        }
    }

    private static CommandException invalid(String reason) {
        return ErrorCode.BAD_VALUE.because("Invalid time series bucket: %s", reason);
    }
}
