package io.ostraka.command.request.catalog;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.CollectionUuid;

/** The arguments of {@code renameCollection}. */
public record RenameRequest(String from, String to, boolean dropTarget) {
    public RenameRequest {
        for (String namespace : new String[] {from, to}) {
            int dot = namespace.indexOf('.');
            if (dot <= 0 || dot == namespace.length() - 1) {
                throw INVALID_NAMESPACE.because("Invalid namespace specified '%s'", namespace);
            }
        }
        if (from.equals(to)) {
            throw ILLEGAL_OPERATION.because("Can't rename a collection to itself");
        }
    }

    public static RenameRequest parse(Fields fields) {
        IgnoredOptions.accept(fields, "stayTemp");
        CollectionUuid.parse(fields);
        return new RenameRequest(fields.ownString(), fields.requiredString("to"), fields.bool("dropTarget", false));
    }
}
