package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.INVALID_INDEX_SPECIFICATION_OPTION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.request.catalog.CollModRequest;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The options of time series and of clustered collections, as they are stored. */
final class CollectionTypeOptions {
    /** MongoDB's bucket spans in seconds, by granularity. They are listed but have no effect. */
    private static final Map<String, Integer> SPANS = Map.of("seconds", 3_600, "minutes", 86_400, "hours", 2_592_000);

    private static final Set<String> OF_SERIES =
            Set.of("timeField", "metaField", "granularity", "bucketMaxSpanSeconds", "bucketRoundingSeconds");

    private CollectionTypeOptions() {}

    /** Validates the options and fills in defaults. */
    static BsonDocument checked(BsonDocument before, CreateRequest request) {
        BsonDocument options = before.clone();
        if (request.capped() && request.clusteredIndex().isPresent()) {
            throw ErrorCode.location(6049200, "A clustered collection cannot be capped");
        }
        if (request.capped() && request.timeseries().isPresent()) {
            throw INVALID_OPTIONS.because("A time series collection cannot be capped");
        }
        request.timeseries().ifPresent(series -> options.put("timeseries", series(series.toBson())));
        request.clusteredIndex().ifPresent(index -> {
            if (request.timeseries().isPresent()) {
                throw INVALID_OPTIONS.because("a time series cannot be given a clusteredIndex");
            }
            options.put("clusteredIndex", clustered(index));
        });
        BsonValue expire = options.get("expireAfterSeconds");
        if (expire != null) {
            if (request.timeseries().isEmpty() && request.clusteredIndex().isEmpty()) {
                throw INVALID_OPTIONS.because(
                        "'expireAfterSeconds' is only supported on time-series collections or when the "
                                + "'clusteredIndex' option is specified; otherwise use a TTL index");
            }
            if (!Values.isNumber(expire)) {
                throw TYPE_MISMATCH.because("expireAfterSeconds must be a number, not %s", Values.typeName(expire));
            }
            double seconds = Values.toDouble(expire);
            if (!(seconds >= 0 && seconds <= Integer.MAX_VALUE)) {
                throw INVALID_OPTIONS.because(
                        "TTL index 'expireAfterSeconds' option must be within an acceptable range, 0 to %d seconds",
                        Integer.MAX_VALUE);
            }
            options.put("expireAfterSeconds", new BsonInt64((long) seconds));
        }
        return options;
    }

    private static BsonDocument series(BsonDocument words) {
        for (String name : words.keySet()) {
            if (!OF_SERIES.contains(name)) {
                throw IDL_UNKNOWN_FIELD.because("BSON field 'create.timeseries.%s' is an unknown field.", name);
            }
        }
        String time = field(words, "timeField");
        if (time == null) {
            throw IDL_FAILED_TO_PARSE.because(
                    "BSON field 'create.timeseries.timeField' is missing but a required field");
        }
        String meta = field(words, "metaField");
        if (meta != null && (meta.equals(time) || meta.equals("_id"))) {
            throw INVALID_OPTIONS.because(
                    "%s",
                    meta.equals("_id")
                            ? "The 'metaField' cannot be \"_id\""
                            : "The 'timeField' and 'metaField' cannot be the same");
        }
        BsonDocument shown = new BsonDocument("timeField", new BsonString(time));
        if (meta != null) {
            shown.put("metaField", new BsonString(meta));
        }
        BsonValue span = words.get("bucketMaxSpanSeconds");
        BsonValue rounding = words.get("bucketRoundingSeconds");
        if (span == null && rounding == null) {
            String granularity = granularity(words.get("granularity", new BsonString("seconds")));
            return shown.append("granularity", new BsonString(granularity))
                    .append("bucketMaxSpanSeconds", new BsonInt32(SPANS.get(granularity)));
        }
        if (words.containsKey("granularity") && isShown(words)) {
            return shown.append("granularity", words.get("granularity")).append("bucketMaxSpanSeconds", span);
        }
        if (words.containsKey("granularity")) {
            throw INVALID_OPTIONS.because(
                    "'granularity' cannot be combined with 'bucketMaxSpanSeconds' or 'bucketRoundingSeconds'");
        }
        if (span == null
                || rounding == null
                || !Values.isNumber(span)
                || !Values.isNumber(rounding)
                || Values.toDouble(span) != Values.toDouble(rounding)) {
            throw INVALID_OPTIONS.because(
                    "'bucketMaxSpanSeconds' and 'bucketRoundingSeconds' must be given together, and be the same number");
        }
        int seconds = (int) Values.toDouble(span);
        if (seconds < 1) {
            throw BAD_VALUE.because("BSON field 'bucketMaxSpanSeconds' value must be >= 1, actual value '%d'", seconds);
        }
        return shown.append("bucketRoundingSeconds", new BsonInt32(seconds))
                .append("bucketMaxSpanSeconds", new BsonInt32(seconds));
    }

    /** Whether the span is the granularity's default, as in options from a dump. */
    private static boolean isShown(BsonDocument words) {
        return !words.containsKey("bucketRoundingSeconds")
                && Values.isNumber(words.get("bucketMaxSpanSeconds"))
                && Values.toDouble(words.get("bucketMaxSpanSeconds"))
                        == SPANS.get(granularity(words.get("granularity")));
    }

    private static String field(BsonDocument words, String name) {
        BsonValue value = words.get(name);
        if (value == null) {
            return null;
        }
        if (!value.isString()) {
            throw TYPE_MISMATCH.because(
                    "BSON field 'create.timeseries.%s' is the wrong type '%s', expected type 'string'",
                    name, Values.typeName(value));
        }
        String field = value.asString().getValue();
        if (field.isEmpty() || field.startsWith("$") || field.contains(".")) {
            throw INVALID_OPTIONS.because("'%s' must be a top-level field, not '%s'", name, field);
        }
        return field;
    }

    private static String granularity(BsonValue value) {
        if (!value.isString() || !SPANS.containsKey(value.asString().getValue())) {
            throw BAD_VALUE.because(
                    "Enumeration value '%s' for field 'create.timeseries.granularity' is not a valid value.",
                    Values.show(value));
        }
        return value.asString().getValue();
    }

    private static BsonDocument clustered(BsonValue value) {
        if (!value.isDocument()) {
            throw ErrorCode.location(
                    5979703, "The clusteredIndex option must be an object such as {key: {_id: 1}, unique: true}");
        }
        BsonDocument words = value.asDocument();
        boolean byId = words.get("key") instanceof BsonDocument key
                && key.size() == 1
                && key.containsKey("_id")
                && Values.isNumber(key.get("_id"))
                && Values.toDouble(key.get("_id")) == 1;
        if (!byId) {
            throw INVALID_INDEX_SPECIFICATION_OPTION.because(
                    "The clusteredIndex option is only supported for key: {_id: 1}");
        }
        if (!words.containsKey("unique")) {
            throw IDL_FAILED_TO_PARSE.because(
                    "BSON field 'create.clusteredIndex.unique' is missing but a required field");
        }
        if (!Values.isTrue(words.get("unique"))) {
            throw ErrorCode.location(5979700, "The clusteredIndex option requires unique: true to be specified");
        }
        BsonValue name = words.get("name", new BsonString("_id_"));
        if (!name.isString()) {
            throw TYPE_MISMATCH.because("The name of a clusteredIndex must be a string");
        }
        return new BsonDocument("v", new BsonInt32(2))
                .append("key", new BsonDocument("_id", new BsonInt32(1)))
                .append("name", name)
                .append("unique", BsonBoolean.TRUE);
    }

    /** Returns the options after a {@code collMod}. */
    static BsonDocument changed(BsonDocument before, CollModRequest request) {
        BsonDocument options = before.clone();
        boolean series = options.isDocument("timeseries");
        request.expireAfterSeconds().ifPresent(seconds -> {
            if (!series && !options.containsKey("clusteredIndex")) {
                throw INVALID_OPTIONS.because(
                        "'expireAfterSeconds' is only supported on time-series collections and clustered ones");
            }
            if (seconds < 0) {
                options.remove("expireAfterSeconds");
            } else {
                options.put("expireAfterSeconds", new BsonInt64(seconds));
            }
        });
        request.timeseries().ifPresent(words -> {
            if (!series) {
                throw INVALID_OPTIONS.because("option only supported on a time-series collection: timeseries");
            }
            options.put("timeseries", regrained(options.getDocument("timeseries"), words.toBson()));
        });
        return options;
    }

    /** Granularities and spans only grow. */
    private static BsonDocument regrained(BsonDocument before, BsonDocument words) {
        BsonDocument wanted = words.clone();
        for (String fixed : List.of("timeField", "metaField")) {
            if (words.containsKey(fixed)) {
                throw IDL_UNKNOWN_FIELD.because("BSON field 'collMod.timeseries.%s' is an unknown field.", fixed);
            }
            if (before.containsKey(fixed)) {
                wanted.put(fixed, before.get(fixed));
            }
        }
        BsonDocument after = series(wanted);
        if (Values.toDouble(after.get("bucketMaxSpanSeconds")) < Values.toDouble(before.get("bucketMaxSpanSeconds"))) {
            throw INVALID_OPTIONS.because("Invalid transition for timeseries.granularity. Can only transition from"
                    + " 'seconds' to 'minutes' or 'minutes' to 'hours'.");
        }
        return after;
    }

    /** Returns the indexes created with such a collection. */
    static List<IndexDefinition> indexes(BsonDocument options) {
        if (!options.isDocument("timeseries")) {
            return List.of();
        }
        BsonDocument series = options.getDocument("timeseries");
        String time = series.getString("timeField").getValue();
        return series.containsKey("metaField")
                ? List.of(index(series.getString("metaField").getValue(), time))
                : List.of();
    }

    private static IndexDefinition index(String... fields) {
        BsonDocument key = new BsonDocument();
        StringBuilder name = new StringBuilder();
        for (String field : fields) {
            key.put(field, new BsonInt32(1));
            name.append(name.isEmpty() ? "" : "_").append(field).append("_1");
        }
        return IndexDefinition.parse(
                RawDocument.of(new BsonDocument("key", key).append("name", new BsonString(name.toString()))));
    }
}
