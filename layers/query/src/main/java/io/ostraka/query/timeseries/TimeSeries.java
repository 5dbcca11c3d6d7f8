package io.ostraka.query.timeseries;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The layout of a time series collection.
 *
 * @param roundingSeconds the interval to which MongoDB rounds the start time of a bucket
 */
@NullMarked
public record TimeSeries(String timeField, Optional<String> metaField, long roundingSeconds) {
    public static final String BUCKETS_PREFIX = "system.buckets.";

    /** Reads the validated {@code timeseries} option of a collection. */
    public static TimeSeries of(BsonDocument options) {
        long rounding = switch (options.getString("granularity", new BsonString(""))
                .getValue()) {
            case "seconds" -> 60;
            case "minutes" -> 3_600;
            case "hours" -> 86_400;
            default -> Math.max(1, options.getNumber("bucketRoundingSeconds").intValue());
        };
        return new TimeSeries(
                options.getString("timeField").getValue(),
                Optional.ofNullable(options.get("metaField"))
                        .map(name -> name.asString().getValue()),
                rounding);
    }

    /** Returns the time series that a {@code system.buckets} namespace stands for; empty for other namespaces. */
    public static Optional<Namespace> behind(Namespace buckets) {
        return buckets.collection().startsWith(BUCKETS_PREFIX)
                ? Optional.of(
                        new Namespace(buckets.database(), buckets.collection().substring(BUCKETS_PREFIX.length())))
                : Optional.empty();
    }

    /** Returns the stage that turns each measurement into a bucket of one. */
    public BsonDocument packStage() {
        BsonDocument options = new BsonDocument("timeField", new BsonString(timeField))
                .append("bucketRoundingSeconds", new BsonInt64(roundingSeconds));
        metaField.ifPresent(name -> options.put("metaField", new BsonString(name)));
        BsonArray arguments = new BsonArray(List.of(new BsonString("$$ROOT"), new BsonDocument("$literal", options)));
        return new BsonDocument("$replaceWith", new BsonDocument("$_internalPackBucket", arguments));
    }

    /** Translates the field names of a shard key or chunk bound from those of buckets to those of measurements. */
    public BsonDocument measurementKey(BsonDocument bucketKey) {
        BsonDocument key = new BsonDocument();
        bucketKey.forEach((path, value) -> {
            if (metaField.isPresent() && (path.equals("meta") || path.startsWith("meta."))) {
                key.put(metaField.get() + path.substring("meta".length()), value);
            } else {
                key.put(path.equals("control.min." + timeField) ? timeField : path, value);
            }
        });
        return key;
    }

    /** Sorts the fields of a measurement's metadata by name, so that their order does not distinguish series. */
    public RawDocument normalize(RawDocument measurement) {
        RawCursor meta = metaField.map(measurement::find).orElse(null);
        if (meta == null || !(meta.isDocument() || meta.isArray())) {
            return measurement;
        }
        RawBuilder normalized = new RawBuilder(measurement.size());
        for (RawCursor field = measurement.cursor(); field.next(); ) {
            if (field.elementOffset() == meta.elementOffset()) {
                appendSorted(normalized, field);
            } else {
                normalized.element(field);
            }
        }
        return normalized.build();
    }

    /** Returns a value with the fields of its documents sorted as in stored metadata. */
    public static BsonValue sorted(BsonValue value) {
        RawCursor field = RawDocument.of(new BsonDocument("", value)).cursor();
        RawBuilder out = new RawBuilder();
        while (field.next()) {
            appendSorted(out, field);
        }
        return Objects.requireNonNull(out.build().get(""));
    }

    private static void appendSorted(RawBuilder out, RawCursor value) {
        if (!value.isDocument() && !value.isArray()) {
            out.element(value);
            return;
        }
        List<RawCursor> children = new ArrayList<>();
        for (RawCursor child = value.document().cursor(); child.next(); ) {
            children.add(child.copy());
        }
        if (value.isArray()) {
            out.openArray(value.name());
        } else {
            out.openDocument(value.name());
            children.sort((one, other) -> Arrays.compareUnsigned(
                    one.array(),
                    one.nameOffset(),
                    one.nameOffset() + one.nameLength(),
                    other.array(),
                    other.nameOffset(),
                    other.nameOffset() + other.nameLength()));
        }
        children.forEach(child -> appendSorted(out, child));
        out.close();
    }

    /** Translates an index of buckets, as MongoDB's oplog has it, to the index of measurements that it stands for. */
    public BsonDocument measurementIndex(BsonDocument bucketIndex) {
        BsonDocument index = bucketIndex.clone();
        if (index.remove("originalSpec") instanceof BsonDocument original) {
            // The outer options include later changes by collMod.
            Stream.of("key", "partialFilterExpression")
                    .filter(original::containsKey)
                    .forEach(name -> index.put(name, original.get(name)));
            return index;
        }
        BsonDocument key = new BsonDocument();
        measurementKey(index.getDocument("key", new BsonDocument()))
                .forEach((path, value) -> key.put(
                        path.replaceFirst("^(control\\.(min|max)|data)\\.", ""),
                        value.equals(new BsonString("2dsphere_bucket")) ? new BsonString("2dsphere") : value));
        return index.append("key", key);
    }

    /** Returns the fields of a measurement that determine the {@code _id} of its bucket. */
    public RawDocument identity(RawDocument measurement) {
        RawBuilder identity = new RawBuilder(64);
        Stream.concat(Stream.of("_id", timeField), metaField.stream())
                .map(measurement::find)
                .filter(Objects::nonNull)
                .forEach(identity::element);
        return identity.build();
    }
}
