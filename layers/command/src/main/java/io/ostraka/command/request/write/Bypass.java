package io.ostraka.command.request.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;

/**
 * The checks that a write bypasses.
 *
 * @param validation skips document validation
 * @param emptyTimestamps keeps zero timestamps, as restore tools request
 */
public record Bypass(boolean validation, boolean emptyTimestamps) {
    public static final Bypass NOTHING = new Bypass(false, false);
    public static final Bypass EMPTY_TIMESTAMPS = new Bypass(false, true);

    static Bypass parse(Fields fields) {
        return new Bypass(
                fields.bool("bypassDocumentValidation", false), fields.bool("bypassEmptyTsReplacement", false));
    }

    /** Adds these options to another command. */
    RawBuilder addTo(RawBuilder command) {
        command.put("bypassDocumentValidation", validation);
        return emptyTimestamps ? command.put("bypassEmptyTsReplacement", true) : command;
    }
}
