package io.ostraka.command.request.cluster;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.SET_FCV_WITHOUT_CONFIRM;

import io.ostraka.command.dispatch.Fields;
import org.jspecify.annotations.NullMarked;

/** The arguments of {@code setFeatureCompatibilityVersion}, which enables the newest data format of this release. */
@NullMarked
public record FeatureCompatibilityRequest(String version) {
    public static final String NAME = "setFeatureCompatibilityVersion";

    /** Sent by routers to each primary. Releases without format versions reject it as an unknown command. */
    public static final String INTERNAL_NAME = "_ostrakaUpgradeFormat";

    public static FeatureCompatibilityRequest parse(Fields fields) {
        if (!fields.ownString().equals("8.0")) {
            throw BAD_VALUE.because(
                    "Invalid feature compatibility version value '%s'; expected '8.0'", fields.ownString());
        }
        if (!fields.bool("confirm", false)) {
            throw SET_FCV_WITHOUT_CONFIRM.because(
                    "Once you have upgraded to 8.0, you will not be able to downgrade; run the command again with 'confirm: true'");
        }
        return new FeatureCompatibilityRequest(fields.ownString());
    }
}
