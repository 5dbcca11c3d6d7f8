package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.process.Version;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ReleaseVersionTest {
    @Test
    void mavenAndTheImageUseTheVersionOfTheProgram() {
        assertThat(Path.of("../../pom.xml")).content().contains("<revision>" + Version.PROGRAM + "</revision>");
        assertThat(Path.of("../../packaging/docker/Dockerfile")).content().contains("VERSION=" + Version.PROGRAM);
        assertThat(Path.of("../../packaging/helm/ostraka/Chart.yaml"))
                .content()
                .contains("appVersion: " + Version.PROGRAM);
    }
}
