package io.ostraka.router;

import io.ostraka.command.admin.Parameters;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.wire.replicaset.HedgedReads;
import java.util.List;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The server parameters of hedged reads. */
@NullMarked
final class HedgingParameters {
    private static final BsonString ON = new BsonString("on");
    private static final BsonString OFF = new BsonString("off");

    private HedgingParameters() {}

    static List<Parameters.Parameter> of(HedgedReads hedging) {
        return List.of(
                Parameters.Parameter.number(
                        "maxTimeMSForHedgedReads",
                        hedging.timeoutMillis(),
                        0,
                        Integer.MAX_VALUE,
                        hedging::setTimeoutMillis),
                new Parameters.Parameter("readHedgingMode", () -> hedging.isEnabled() ? ON : OFF, value -> {
                    if (!value.equals(ON) && !value.equals(OFF)) {
                        throw ErrorCode.BAD_VALUE.because("readHedgingMode must be 'on' or 'off'");
                    }
                    hedging.setEnabled(value.equals(ON));
                    return value;
                }));
    }
}
