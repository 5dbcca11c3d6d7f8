package io.ostraka.wire.request;

import static io.ostraka.core.error.ErrorCode.NOT_IMPLEMENTED;

import io.ostraka.wire.command.Fields;

/**
 * Queryable Encryption needs a server that keeps what is encrypted findable. Taken in silence, documents would be stored
 * that no query finds again. Fields that clients encrypt by a schema of their own need nothing of a server.
 */
final class QueryableEncryption {
    private QueryableEncryption() {}

    /** @throws io.ostraka.core.error.CommandException 238 NotImplemented where a command has the field */
    static void refuse(Fields fields, String name) {
        if (fields.raw(name) != null) {
            throw NOT_IMPLEMENTED.because(
                    "'%s' requires Queryable Encryption, which is not supported; use client-side field level encryption",
                    name);
        }
    }
}
