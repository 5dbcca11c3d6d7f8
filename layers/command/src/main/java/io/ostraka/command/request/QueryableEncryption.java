package io.ostraka.command.request;

import static io.ostraka.core.error.ErrorCode.NOT_IMPLEMENTED;

import io.ostraka.command.dispatch.Fields;

/**
 * Rejects Queryable Encryption, which would otherwise store documents that no query can find. Client-side field level
 * encryption needs no server support.
 */
public final class QueryableEncryption {
    private QueryableEncryption() {}

    /** Throws NotImplemented if the command has the field. */
    public static void refuse(Fields fields, String name) {
        if (fields.raw(name) != null) {
            throw NOT_IMPLEMENTED.because(
                    "'%s' requires Queryable Encryption, which is not supported; use client-side field level encryption",
                    name);
        }
    }
}
