package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.STAGE_NOT_SINGLE_FIELD;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;

/** How an update changes a document, undecoded. */
public sealed interface Modification {
    /** Update operators: {@code {$set: …}}. */
    record Operators(RawDocument update) implements Modification {}

    /** A replacement document, which keeps the {@code _id}. */
    record Replacement(RawDocument document) implements Modification {}

    /** A pipeline of stages: an array's bytes. */
    record Pipeline(RawDocument stages) implements Modification {}

    /** Parses an update. Throws FailedToParse for another type, or a mix of operators and fields. */
    static Modification parse(Fields fields, String name) {
        RawCursor value = fields.raw(name);
        if (value == null) {
            throw IDL_FAILED_TO_PARSE.because("BSON field 'update.updates.%s' is missing but a required field", name);
        }
        if (value.isArray()) {
            for (RawCursor stage = value.document().cursor(); stage.next(); ) {
                if (stage.isDocument()) {
                    RawCursor field = stage.document().cursor();
                    if (!field.next() || field.next()) {
                        throw STAGE_NOT_SINGLE_FIELD.because(
                                "A pipeline stage specification object must contain exactly one field.");
                    }
                }
            }
            return new Pipeline(value.document());
        }
        if (!value.isDocument()) {
            throw FAILED_TO_PARSE.because("Update argument must be either an object or an array");
        }
        RawDocument document = value.document();
        String first = document.firstName();
        return first != null && first.startsWith("$") ? new Operators(document) : new Replacement(document);
    }
}
