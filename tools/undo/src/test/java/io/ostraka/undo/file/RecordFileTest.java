package io.ostraka.undo.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.query.sort.KeyedRuns;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordFileTest {
    @TempDir
    Path directory;

    private static List<Integer> lengths(RecordFile file) {
        List<Integer> lengths = new ArrayList<>();
        file.forEach((fields, _) -> lengths.add(fields.getFirst().length));
        return lengths;
    }

    @Test
    void aLogDropsARecordThatIsCutAnywhere() throws IOException {
        Path path = directory.resolve("log");
        long second;
        try (RecordFile log = RecordFile.openLog(path)) {
            log.append(new byte[100_000]);
            second = log.append(new byte[3], new byte[2]);
            log.sync();
        }
        byte[] whole = Files.readAllBytes(path);
        for (int length = (int) second; length < whole.length; length++) {
            Files.write(path, Arrays.copyOf(whole, length));
            try (RecordFile log = RecordFile.openLog(path)) {
                log.append(new byte[7]);
                assertThat(lengths(log)).containsExactly(100_000, 7);
            }
        }
    }

    @Test
    void aSealedFileRejectsEveryTruncationAndFlippedBit() throws IOException {
        Path path = directory.resolve("sealed");
        RecordFile.write(path, file -> {
            file.append(new byte[] {1});
            file.append(new byte[] {2, 3});
        });
        assertThat(RecordFile.readAll(path)).containsExactly(new byte[] {1}, new byte[] {2, 3});
        byte[] whole = Files.readAllBytes(path);
        for (int i = 0; i < whole.length; i++) {
            byte[] flipped = whole.clone();
            flipped[i] ^= 4;
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(whole, i))) {
                Files.write(path, damaged);
                assertThatThrownBy(() -> RecordFile.readAll(path)).hasMessageContaining("truncated or damaged");
            }
        }
    }

    @Test
    void aSorterThatSpillsKeepsTheOrderOfEqualKeys() {
        Random random = new Random(1);
        List<byte[]> rows = IntStream.range(0, 2_000)
                .mapToObj(i -> ByteBuffer.allocate(5)
                        .put((byte) random.nextInt(256))
                        .putInt(i)
                        .array())
                .toList();
        try (Sorter sorter = new Sorter(directory, 2_000)) {
            rows.forEach(row -> sorter.add(Arrays.copyOf(row, 1), row));
            assertThat(sorter.sorted())
                    .toIterable()
                    .extracting(KeyedRuns.Row::value)
                    .containsExactlyElementsOf(
                            rows.stream().sorted(Arrays::compareUnsigned).toList());
        }
    }
}
