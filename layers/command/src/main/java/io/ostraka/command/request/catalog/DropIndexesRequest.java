package io.ostraka.command.request.catalog;

import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonValue;

/** {@code dropIndexes}. */
public record DropIndexesRequest(String database, String collection, Which which) {
    /** The indexes to drop. */
    public sealed interface Which {
        /** All indexes except {@code _id}. */
        record All() implements Which {}

        record Named(List<String> names) implements Which {
            public Named {
                names = List.copyOf(names);
            }
        }

        record ByKey(RawDocument pattern) implements Which {}
    }

    public static DropIndexesRequest parse(Fields fields) {
        CollectionUuid.parse(fields);
        return new DropIndexesRequest(fields.database(), fields.collection(), which(fields));
    }

    private static Which which(Fields fields) {
        BsonValue index = fields.requiredValue("index");
        if (index.isDocument()) {
            return new Which.ByKey(fields.requiredDocument("index"));
        }
        List<String> names = new ArrayList<>();
        for (BsonValue name : index.isArray() ? index.asArray().getValues() : List.of(index)) {
            if (!name.isString()) {
                throw TYPE_MISMATCH.because(
                        "BSON field 'dropIndexes.index' must be an index's name, several names, or a key pattern");
            }
            names.add(name.asString().getValue());
        }
        return names.equals(List.of("*")) && !index.isArray() ? new Which.All() : new Which.Named(names);
    }

    public String namespace() {
        return database + "." + collection;
    }
}
