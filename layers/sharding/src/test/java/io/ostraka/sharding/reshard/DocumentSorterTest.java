package io.ostraka.sharding.reshard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.node.member.FolderSpill;
import io.ostraka.query.sort.KeyedRuns.Row;
import io.ostraka.storage.directory.CompactSpill;
import io.ostraka.storage.directory.SpillFolder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DocumentSorterTest {
    private static byte[] document(int key, int maxBytes) {
        Random random = new Random(key);
        byte[] bytes = new byte[random.nextInt(maxBytes)];
        random.nextBytes(bytes);
        return bytes;
    }

    @ParameterizedTest(name = "{3}")
    @CsvSource({
        "0, 100, 1000, no documents",
        "100, 100, 1000000, in memory",
        "6000, 100, 2000, more runs than one merge takes",
        "40, 400000, 100000, documents larger than the memory",
        "30000, 2000, 10000000, runs of several files"
    })
    void returnsEveryDocumentInOrderAndFreesItsFilesMeanwhile(
            int count, int maxBytes, long memoryBytes, String name, @TempDir Path directory) {
        List<Integer> keys = IntStream.range(0, count).boxed().collect(Collectors.toList());
        Collections.shuffle(keys, new Random(1));
        try (SpillFolder folder = SpillFolder.open(directory, 1L << 30)) {
            CompactSpill spill = new CompactSpill(new FolderSpill(folder));
            try (DocumentSorter sorter = new DocumentSorter(spill, () -> memoryBytes, () -> {})) {
                keys.forEach(
                        key -> sorter.add(ByteBuffer.allocate(4).putInt(key).array(), document(key, maxBytes)));
                Iterator<Row> sorted = sorter.sorted();
                for (int key = 0; key < count; key++) {
                    Row row = sorted.next();
                    assertThat(ByteBuffer.wrap(row.key()).getInt()).as(name).isEqualTo(key);
                    assertThat(ByteBuffer.wrap(row.value())).isEqualTo(ByteBuffer.wrap(document(key, maxBytes)));
                }
                assertThat(sorted.hasNext()).isFalse();
                assertThat(spill.bytes()).isZero();
                assertThat(folder.bytes()).isZero();
            }
        }
    }
}
