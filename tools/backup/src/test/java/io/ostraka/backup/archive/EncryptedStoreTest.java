package io.ostraka.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptedStoreTest {
    private static final String KEY = "A".repeat(43) + "=";

    @TempDir
    Path directory;

    private ObjectStore open(String key) throws IOException {
        return new EncryptedStore(new DirectoryStore(directory), Files.writeString(directory.resolve("key"), key));
    }

    @Test
    void objectsHaveThePredictedSizeAndAreBoundToTheirNames() throws IOException {
        ObjectStore store = open(KEY);
        for (int size : List.of(0, 1, 4039, 4040, 4041, 8120, 8121)) {
            store.writeAll("a", new byte[size]);
            assertThat(directory.resolve("a")).hasSize(store.storedSize(size));
            assertThat(store.readAll("a")).isEqualTo(new byte[size]);
        }
        Files.move(directory.resolve("a"), directory.resolve("b"));
        assertThatThrownBy(() -> store.readAll("b")).isInstanceOf(IOException.class);
    }

    @Test
    void editorsDoNotChangeAKey() throws IOException {
        for (var charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            assertThat(EncryptionKeyFile.read(
                            Files.writeString(directory.resolve("key"), "\uFEFF" + KEY + " \r\n", charset)))
                    .isEqualTo(new byte[32]);
        }
        for (String text : List.of("", "password", "0a".repeat(32), KEY + "\n" + KEY)) {
            assertThatThrownBy(() -> open(text)).hasMessageContaining("32 bytes in base64");
        }
    }

    @Test
    void aSegmentedLogIsExactAfterInterruptionsAndNamesAMissingSegment() throws IOException {
        RedoFile file = new RedoFile(open(KEY), "0.redo");
        Random random = new Random(1);
        ByteArrayOutputStream recorded = new ByteArrayOutputStream();
        RedoWriter writer = RedoWriter.open(file, 0);
        for (int poll = 0; poll < 60; poll++) {
            byte[] data = new byte[1 + random.nextInt(20_000)];
            random.nextBytes(data);
            writer.append(data);
            writer.sync();
            if (random.nextInt(4) == 0) {
                writer = RedoWriter.open(file, recorded.size());
            } else {
                recorded.write(data);
            }
        }
        try (InputStream in = new SegmentReader(file, recorded.size())) {
            assertThat(in.readAllBytes()).isEqualTo(recorded.toByteArray());
        }
        String second = file.segmentName(file.segments().get(1).offset());
        file.store().delete(List.of(second));
        try (InputStream in = new SegmentReader(file, recorded.size())) {
            assertThatThrownBy(in::readAllBytes).hasMessageContaining(second + " is missing");
        }
    }
}
