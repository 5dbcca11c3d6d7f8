package io.ostraka.core.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.data.Offset;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class VolumeTest {
    /** Other tests write to the same volume. */
    private static final long TOLERANCE_BYTES = 512 << 20;

    @Test
    void reservedBlocksAreNotUsed(@TempDir Path directory) throws IOException {
        FileStore store = Files.getFileStore(directory);

        assertThat(Volume.of(directory).usedBytes())
                .isCloseTo(store.getTotalSpace() - store.getUnallocatedSpace(), Offset.offset(TOLERANCE_BYTES));
    }
}
