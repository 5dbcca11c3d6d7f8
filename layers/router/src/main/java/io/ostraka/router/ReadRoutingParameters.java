package io.ostraka.router;

import io.ostraka.command.admin.Parameters;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.wire.replicaset.HedgedReads;
import io.ostraka.wire.replicaset.ReadRouting;
import java.util.List;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The server parameters of member selection and hedged reads. */
@NullMarked
final class ReadRoutingParameters {
    private static final BsonString ON = new BsonString("on");
    private static final BsonString OFF = new BsonString("off");

    private ReadRoutingParameters() {}

    static List<Parameters.Parameter> of(ReadRouting routing) {
        HedgedReads hedging = routing.hedging();
        return List.of(
                Parameters.Parameter.number(
                        "localPingThresholdMs",
                        routing.latencyWindowMillis(),
                        0,
                        Integer.MAX_VALUE,
                        routing::setLatencyWindowMillis),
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
