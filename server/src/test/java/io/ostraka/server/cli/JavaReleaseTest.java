package io.ostraka.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JavaReleaseTest {
    @ParameterizedTest
    @CsvSource({
        "25+36,true",
        "25.0.2+10-LTS,true",
        "25.0.3-ea+7,false",
        "25.0.3+9-LTS,false",
        "25.0.10,false",
        "26,false"
    })
    void updatesBeforeTheFixAreRejected(String version, boolean rejected) {
        assertThat(JavaRelease.whyUnsafe(Runtime.Version.parse(version)).isPresent())
                .isEqualTo(rejected);
    }
}
