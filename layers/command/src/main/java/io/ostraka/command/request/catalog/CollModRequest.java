package io.ostraka.command.request.catalog;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.bson.BsonType;

/**
 * {@code collMod}.
 *
 * @param index the index to be changed
 * @param validator of the collection from now on; an empty one demands nothing
 * @param cappedSize bytes a capped collection may have from now on
 * @param cappedMax documents it may have; 0 or less for any number
 * @param preImages whether change streams are to be shown documents as they were before
 * @param expireAfterSeconds when the documents of a time series or a clustered collection expire; negative for never
 * @param timeseries what is to be changed of how a time series is kept
 * @param dryRun whether it is only asked whether an index could be made unique
 * @param viewOn of a view, together with {@code pipeline}
 */
public record CollModRequest(
        String database,
        String collection,

        Optional<Index> index,
        Optional<RawDocument> validator,
        Optional<String> validationLevel,
        Optional<String> validationAction,
        OptionalLong cappedSize,
        OptionalLong cappedMax,
        Optional<Boolean> preImages,
        OptionalLong expireAfterSeconds,
        Optional<RawDocument> timeseries,
        boolean dryRun,
        Optional<String> viewOn,
        Optional<List<RawDocument>> pipeline) {
    private static final Set<String> LEVELS = Set.of("off", "strict", "moderate");

    private static final Set<String> ACTIONS = Set.of("error", "warn");

    /** Changes to one index, identified by name or key pattern. At least one change is present. */
    public record Index(
            Optional<String> name,
            Optional<RawDocument> keyPattern,
            Optional<Boolean> hidden,
            OptionalLong expireAfterSeconds,
            Optional<Boolean> prepareUnique,
            boolean unique,
            boolean forceNonUnique) {
        private static Index parse(Fields fields) {
            Optional<String> name = fields.string("name");
            Optional<RawDocument> pattern = fields.document("keyPattern");
            if (name.isPresent() == pattern.isPresent()) {
                throw INVALID_OPTIONS.because(
                        "%s",
                        name.isPresent()
                                ? "Cannot specify both key pattern and name."
                                : "Must specify either index name or key pattern.");
            }
            Index index = new Index(
                    name,
                    pattern,
                    flag(fields, "hidden"),
                    seconds(fields),
                    flag(fields, "prepareUnique"),
                    fields.bool("unique", false),
                    fields.bool("forceNonUnique", false));
            if (fields.has("forceNonUnique") && !index.forceNonUnique) {
                throw BAD_VALUE.because("collMod does not support {forceNonUnique: false}");
            }
            if (index.forceNonUnique && (index.unique || index.prepareUnique.isPresent())) {
                throw INVALID_OPTIONS.because("collMod cannot combine forceNonUnique with unique or prepareUnique");
            }
            if (fields.has("unique") && !index.unique) {
                throw BAD_VALUE.because("collMod does not support {unique: false}; use {forceNonUnique: true}");
            }
            fields.refuseUnknown();
            if (index.hidden.isEmpty()
                    && index.expireAfterSeconds.isEmpty()
                    && index.prepareUnique.isEmpty()
                    && !index.unique
                    && !index.forceNonUnique) {
                throw INVALID_OPTIONS.because("no expireAfterSeconds, hidden, unique, or prepareUnique field");
            }
            return index;
        }

        private static Optional<Boolean> flag(Fields fields, String name) {
            return fields.has(name) ? Optional.of(fields.bool(name, false)) : Optional.empty();
        }
    }

    public static CollModRequest parse(Fields fields) {
        IgnoredOptions.accept(
                fields, "timeseriesBucketsMayHaveMixedSchemaData"); // Measurements are not stored in buckets.
        CollectionUuid.parse(fields);
        CollModRequest request = new CollModRequest(
                fields.database(),
                fields.collection(),
                fields.document("index").map(index -> Index.parse(fields.nested("index", index))),
                fields.document("validator"),
                level(fields),
                action(fields),
                fields.wholeNumber("cappedSize"),
                fields.wholeNumber("cappedMax"),
                preImages(fields),
                expiry(fields),
                fields.document("timeseries"),
                fields.bool("dryRun", false),
                fields.string("viewOn"),
                fields.documents("pipeline"));
        if (request.dryRun && request.index.filter(Index::unique).isEmpty()) {
            throw INVALID_OPTIONS.because("The collMod option 'dryRun' requires {unique: true}");
        }
        return request;
    }

    /** A number, or "off". */
    private static OptionalLong expiry(Fields fields) {
        RawCursor value = fields.raw("expireAfterSeconds");
        if (value != null && value.type() == BsonType.STRING) {
            if (!value.value().asString().getValue().equals("off")) {
                throw INVALID_OPTIONS.because(
                        "Invalid string value for the 'clusteredIndex::expireAfterSeconds' option."
                                + " Got: '%s'. Accepted value is 'off'",
                        value.value().asString().getValue());
            }
            return OptionalLong.of(-1);
        }
        return seconds(fields);
    }

    private static OptionalLong seconds(Fields fields) {
        OptionalLong seconds = fields.wholeNumber("expireAfterSeconds");
        if (seconds.isPresent() && (seconds.getAsLong() < 0 || seconds.getAsLong() > Integer.MAX_VALUE)) {
            throw INVALID_OPTIONS.because(
                    "'expireAfterSeconds' must be within an acceptable range, 0 to %d seconds", Integer.MAX_VALUE);
        }
        return seconds;
    }

    static Optional<String> level(Fields fields) {
        return one(fields, "validationLevel", LEVELS);
    }

    static Optional<String> action(Fields fields) {
        return one(fields, "validationAction", ACTIONS);
    }

    /** {@code changeStreamPreAndPostImages: {enabled: b}}. */
    static Optional<Boolean> preImages(Fields fields) {
        String name = "changeStreamPreAndPostImages";
        return fields.document(name).map(words -> {
            Fields inner = fields.nested(name, words);
            if (!inner.has("enabled")) {
                throw IDL_FAILED_TO_PARSE.because("BSON field '%s.enabled' is missing but a required field", name);
            }
            boolean enabled = inner.bool("enabled", false);
            inner.refuseUnknown();
            return enabled;
        });
    }

    private static Optional<String> one(Fields fields, String name, Set<String> known) {
        Optional<String> value = fields.string(name);
        value.filter(text -> !known.contains(text)).ifPresent(text -> {
            throw BAD_VALUE.because("Enumeration value '%s' for field '%s' is not a valid value.", text, name);
        });
        return value;
    }

    public String namespace() {
        return database + "." + collection;
    }
}
