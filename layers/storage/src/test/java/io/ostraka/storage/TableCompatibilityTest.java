package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class TableCompatibilityTest {
    @Test
    void everyFamilyUsesTheTableFormatOfThePreviousRelease(@TempDir Path directory) throws IOException {
        try (StorageResources resources = StorageResources.open(StorageLimits.forCache(1 << 28, ""));
                Engine engine = Engine.open(directory, resources)) {
            Path options = Directories.list(engine.folder(), "OPTIONS.*").getLast();
            assertThat(Files.readAllLines(options))
                    .map(String::strip)
                    .filteredOn(line -> line.matches("(format_version|separate_key_value).*"))
                    .containsOnly("format_version=6", "separate_key_value_in_data_block=false");
        }
    }
}
