package io.ostraka.command.request.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.core.error.ErrorCode;
import java.util.OptionalInt;

/** {@code listIndexes}. */
public record ListIndexesRequest(String database, String collection, OptionalInt batchSize) {
    public static ListIndexesRequest parse(Fields fields) {
        IgnoredOptions.accept(fields, "includeBuildUUIDs");
        if (fields.bool("includeIndexBuildInfo", false)) {
            throw ErrorCode.NOT_IMPLEMENTED.because(
                    "listIndexes does not support 'includeIndexBuildInfo'; $currentOp shows index builds");
        }
        OptionalInt batchSize = fields.document("cursor")
                .map(options -> fields.nested("cursor", options).count("batchSize"))
                .orElse(OptionalInt.empty());
        return new ListIndexesRequest(fields.database(), fields.collection(), batchSize);
    }

    public String namespace() {
        return database + "." + collection;
    }
}
