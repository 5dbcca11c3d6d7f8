package io.ostraka.storage.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointCopiesTest {
    private final CheckpointCopies copies = new CheckpointCopies();

    @TempDir
    Path target;

    @Test
    void writtenBytesAreNoLongerReserved() throws IOException {
        long id = copies.begin(target, 1000);
        Files.write(Files.createDirectory(target.resolve("earlier")).resolve("1.sst"), new byte[100]);
        Files.write(Files.createDirectory(target.resolve("next.tmp")).resolve("1.sst"), new byte[300]);
        assertThat(copies.remainingBytes()).isEqualTo(700);

        copies.end(id);
        assertThat(copies.remainingBytes()).isZero();
    }

    @Test
    void aCopyCountsOnlyIfItsVolumeBecomesTheFullest() {
        long id = copies.begin(target, 1000);
        assertThat(copies.reservedBytes(() -> 2000)).isZero();
        copies.end(id);

        var _ = copies.begin(target, target.toFile().getTotalSpace());
        assertThat(copies.reservedBytes(() -> 2000)).isGreaterThanOrEqualTo(2000);
    }
}
