package io.ostraka.command.request.catalog;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.core.error.ErrorCode;

/**
 * The arguments of {@code convertToCapped} and {@code cloneCollectionAsCapped}.
 *
 * @param to the target; equal to the source for a conversion
 * @param size the cap in bytes
 */
public record CappedRequest(String database, String collection, String to, long size) {
    /** {@code { convertToCapped: name, size: bytes }}. */
    public static CappedRequest parseConversion(Fields fields) {
        return new CappedRequest(fields.database(), fields.collection(), fields.collection(), size(fields));
    }

    /** {@code { cloneCollectionAsCapped: name, toCollection: other, size: bytes }}. */
    public static CappedRequest parseClone(Fields fields) {
        IgnoredOptions.acceptBoolean(fields, "temp");
        String to = fields.requiredString("toCollection");
        if (to.isEmpty() || to.equals(fields.collection())) {
            throw ErrorCode.NAMESPACE_EXISTS.because(
                    "'toCollection' must be a new collection, not '%s'. To cap '%s' in place, use convertToCapped.",
                    to, fields.collection());
        }
        return new CappedRequest(fields.database(), fields.collection(), to, size(fields));
    }

    private static long size(Fields fields) {
        long size = fields.wholeNumber("size", 0);
        if (size <= 0) {
            throw INVALID_OPTIONS.because("Capped collection size must be greater than zero");
        }
        return size;
    }
}
