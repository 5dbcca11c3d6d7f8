package io.ostraka.command.request.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.QueryableEncryption;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonValue;

/**
 * The arguments of {@code create}.
 *
 * @param options the stored collection options, in request order
 * @param preImages whether change stream pre-images are enabled
 */
public record CreateRequest(
        String database,
        String collection,
        RawDocument options,
        boolean capped,
        OptionalLong size,
        OptionalLong max,
        Optional<String> viewOn,
        Optional<List<RawDocument>> pipeline,
        Optional<RawDocument> validator,
        Optional<String> validationLevel,
        Optional<String> validationAction,
        Optional<Boolean> preImages,
        Optional<RawDocument> collation,
        Optional<RawDocument> timeseries,
        Optional<BsonValue> clusteredIndex) {
    private static final List<String> STORED = List.of(
            "capped",
            "size",
            "max",
            "storageEngine",
            "validator",
            "validationLevel",
            "validationAction",
            "indexOptionDefaults",
            "viewOn",
            "pipeline",
            "collation",
            "timeseries",
            "clusteredIndex",
            "expireAfterSeconds",
            "changeStreamPreAndPostImages");

    public static CreateRequest parse(Fields fields) {
        IgnoredOptions.accept(fields, "autoIndexId");
        fields.document("idIndex").ifPresent(CreateRequest::checkIdIndex);
        IgnoredOptions.accept(fields, "flags");
        QueryableEncryption.refuse(fields, "encryptedFields");
        IgnoredOptions.accept(fields, "temp");
        io.ostraka.core.bson.RawBuilder options = new io.ostraka.core.bson.RawBuilder();
        for (String name : STORED) {
            var value = fields.raw(name);
            // Some drivers send capped: false, which is not stored.
            boolean none = name.equals("capped") && !fields.bool("capped", false);
            none |= name.equals("clusteredIndex")
                    && value != null
                    && value.value().equals(BsonBoolean.FALSE);
            if (value != null && !none) {
                options.element(value);
            }
        }
        var level = CollModRequest.level(fields);
        var action = CollModRequest.action(fields);
        var preImages = CollModRequest.preImages(fields);
        return new CreateRequest(
                fields.database(),
                fields.collection(),
                options.build(),
                fields.bool("capped", false),
                fields.countLong("size"),
                fields.wholeNumber("max"),
                fields.string("viewOn"),
                fields.documents("pipeline"),
                fields.document("validator"),
                level,
                action,
                preImages,
                fields.document("collation").filter(collation -> !collation.isEmpty()),
                fields.document("timeseries"),
                fields.value("clusteredIndex").filter(value -> !value.equals(BsonBoolean.FALSE)));
    }

    public String namespace() {
        return database + "." + collection;
    }

    private static void checkIdIndex(RawDocument index) {
        boolean onId = index.get("key") instanceof BsonDocument key
                && key.size() == 1
                && key.get("_id") instanceof BsonNumber direction
                && direction.doubleValue() == 1;
        if (!onId) {
            throw ErrorCode.BAD_VALUE.because("The field 'key' for an _id index must be {_id: 1}, but got %s", index);
        }
    }
}
