package io.ostraka.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrainingTest {

    /** A request that fails would train the error path instead of its own. */
    @Test
    void everyRequestSucceeds() {
        assertThat(Training.train(new Console(), Optional.empty(), round -> round <= 150))
                .isEmpty();
    }

    @Test
    void routerTrainsInItsOwnProcess(@TempDir Path directory) throws IOException {
        assertThat(Training.train(new Console(), Optional.of(directory), round -> round <= 50))
                .isEmpty();
        assertThat(Files.readAllLines(directory.resolve("mongos.classes")))
                .anyMatch(name -> name.startsWith("io.ostraka.router."))
                .noneMatch(name -> name.startsWith("org.rocksdb."));
    }
}
