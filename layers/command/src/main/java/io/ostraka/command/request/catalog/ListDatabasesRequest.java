package io.ostraka.command.request.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;

/** {@code listDatabases}. */
public record ListDatabasesRequest(RawDocument filter, boolean nameOnly) {
    public static ListDatabasesRequest parse(Fields fields) {
        fields.bool("authorizedDatabases", false); // Access control reads this.
        return new ListDatabasesRequest(
                fields.document("filter").orElse(RawDocument.EMPTY), fields.bool("nameOnly", false));
    }
}
