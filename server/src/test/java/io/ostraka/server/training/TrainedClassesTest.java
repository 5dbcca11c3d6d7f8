package io.ostraka.server.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Exchanger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrainedClassesTest {

    @Test
    void listsTheClassesThatTheTrainingInitializes(@TempDir Path directory) throws IOException {
        Path list = directory.resolve("classes");
        TrainedClasses.record(list, () -> assertThat(new Exchanger<String>()).isNotNull());
        assertThat(Files.readAllLines(list)).contains(Exchanger.class.getName());
    }

    @Test
    void skipsMissingClasses(@TempDir Path directory) throws IOException {
        Path list = Files.write(directory.resolve("classes"), List.of("java.util.BitSet", "no.Such"));
        assertThat(TrainedClasses.initialize(list)).isOne();
        assertThat(TrainedClasses.initialize(directory.resolve("absent"))).isZero();
    }
}
