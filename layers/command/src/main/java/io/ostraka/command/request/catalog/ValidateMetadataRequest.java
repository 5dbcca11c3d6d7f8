package io.ostraka.command.request.catalog;

import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The arguments of {@code validateDBMetadata}.
 *
 * <pre>
 * { validateDBMetadata: 1, db?, collection?, collections?: [ … ], apiParameters: { version: "1", strict, deprecationErrors } }
 *   →  { apiVersionErrors: [ { ns, code, codeName, errmsg }, … ] }
 * </pre>
 *
 * An absent database or an empty collection list selects all.
 */
public record ValidateMetadataRequest(Optional<String> asked, Set<String> collections, boolean strict) {
    public ValidateMetadataRequest {
        collections = Set.copyOf(collections);
    }

    public static ValidateMetadataRequest parse(Fields fields) {
        Fields api = fields.nested(
                "apiParameters",
                fields.document("apiParameters")
                        .orElseThrow(() -> IDL_FAILED_TO_PARSE.because(
                                "BSON field 'validateDBMetadata.apiParameters' is missing but a required field")));
        if (!api.requiredString("version").equals("1")) {
            throw INVALID_OPTIONS.because("the only API version is \"1\"");
        }
        IgnoredOptions.acceptBoolean(api, "deprecationErrors");
        boolean strict = api.bool("strict", false);
        api.refuseUnknown();
        return new ValidateMetadataRequest(
                fields.string("db"),
                fields.has("collections")
                        ? fields.array("collections").stream()
                                .map(name -> name.isString() ? name.asString().getValue() : "")
                                .collect(Collectors.toSet())
                        : fields.string("collection").map(Set::of).orElse(Set.of()),
                strict);
    }
}
