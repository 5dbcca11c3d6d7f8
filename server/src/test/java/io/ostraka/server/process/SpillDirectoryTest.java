package io.ostraka.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.memory.SpillSpace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpillDirectoryTest {
    @Test
    void aRouterSpillsToItsDirectoryAndDeletesWhatAKilledOneLeft(@TempDir Path parent) throws IOException {
        Path files = Files.createDirectories(parent.resolve("ostraka-mongos/spill"));
        Path left = Files.writeString(files.resolve("run-7"), "left behind");
        try (RouterSpill spill = RouterSpill.in(parent);
                SpillSpace.Rows rows = spill.rows()) {
            assertThat(left).doesNotExist();
            assertThat(rows.get(rows.add(new byte[] {1, 2}))).containsExactly(1, 2);
            assertThat(files).isNotEmptyDirectory();
        }
        assertThat(files).doesNotExist();
    }

    @Test
    void anUnusableDirectoryStopsTheStart(@TempDir Path parent) throws IOException {
        Path file = Files.writeString(parent.resolve("file"), "");
        assertThatThrownBy(() -> RouterSpill.in(file))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll(file.toString(), "OSTRAKA_SPILL_DIR");
    }
}
