package io.ostraka.command.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.bson.BsonBoolean;
import org.bson.BsonInt64;
import org.junit.jupiter.api.Test;

class StartupParametersTest {
    private static Parameters start(Map<String, String> values) {
        Parameters parameters = new Parameters(Parameters.common()).startingWith(values);
        parameters.start("mongod");
        return parameters;
    }

    @Test
    void unsupportedValuesDoNotPreventTheStartAndAreNotReportedAsSet() {
        Parameters parameters = start(Map.of(
                "ocspEnabled", "true",
                "opensslCipherConfig", "HIGH",
                "redactClientLogData", "true",
                "tlsUseSystemCA", "TRUE",
                "mirrorReads", "{samplingRate:",
                "maxSessions", "5"));
        assertThat(parameters.find("ocspEnabled").orElseThrow().get().get()).isEqualTo(BsonBoolean.FALSE);
        assertThat(parameters.find("maxSessions").orElseThrow().get().get()).isEqualTo(new BsonInt64(5));
        assertThatThrownBy(() -> parameters.set("redactClientLogData", BsonBoolean.TRUE))
                .hasMessageContaining("not supported");
    }

    @Test
    void anInvalidValueOfAnImplementedParameterPreventsTheStart() {
        assertThatThrownBy(() -> start(Map.of("featureCompatibilityVersion", "7")))
                .hasMessageContaining("featureCompatibilityVersion");
    }
}
