package io.ostraka.node.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.member.FolderSpill;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.storage.directory.SpillFolder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryBufferTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(ints = {50_000, 10_000_000})
    void ordersByKeyThenRecordAndDeletesItsFiles(int runBytes) {
        Random random = new Random(1);
        List<EntryBuffer.Entry> expected = new ArrayList<>();
        List<EntryBuffer.Entry> actual = new ArrayList<>();
        try (SpillFolder folder = SpillFolder.open(directory, Long.MAX_VALUE)) {
            try (KeyedRuns runs = new KeyedRuns(new FolderSpill(folder), () -> {})) {
                EntryBuffer buffer = new EntryBuffer();
                for (int record = 1; record <= 20_000; record++) {
                    int number = random.nextInt(-300, 300);
                    KeyString key = KeyString.of(
                            new BsonString("é".repeat(random.nextInt(12))),
                            random.nextBoolean() ? new BsonInt32(number) : new BsonDouble(number));
                    expected.add(new EntryBuffer.Entry(key, RecordId.of(new byte[record % 300], record + 1L)));
                    buffer.add(expected.getLast());
                    if (buffer.size() > runBytes) {
                        runs.add(buffer.sorted());
                        buffer = new EntryBuffer();
                    }
                }
                assertThat(folder.bytes() > 0).isEqualTo(runBytes == 50_000);
                runs.merged(buffer.sorted()).forEachRemaining(row -> actual.add(EntryBuffer.Entry.of(row)));
            }
            assertThat(folder.bytes()).isZero();
        }
        expected.sort(Comparator.comparing(EntryBuffer.Entry::key));
        assertThat(actual).isEqualTo(expected);
        assertThat(actual.stream()
                        .map(entry -> entry.key().decode(false, false))
                        .toList())
                .isEqualTo(expected.stream()
                        .map(entry -> entry.key().decode(false, false))
                        .toList());
    }
}
