package io.ostraka.storage.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.Directories;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.StoreSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each record holds one entry, so the record at list position i has index i + 1. */
class JournalTest {
    private static final int JOURNAL_BYTES = 2 << 20;

    @TempDir
    Path directory;

    private final StorageResources resources =
            StorageResources.open(new StorageLimits(8 << 20, 4 << 20, 1 << 20, JOURNAL_BYTES, 1, 0));
    private final Random random = new Random(1);
    private final List<ByteBuffer> written = new ArrayList<>();
    private Engine engine;
    private JournalWriter writer;
    private int flushed;

    @BeforeEach
    void open() {
        engine = Engine.open(directory, resources);
        writer = new JournalWriter(engine, () -> flushed);
    }

    @AfterEach
    void close() {
        writer.close();
        engine.close();
        resources.close();
    }

    @Test
    @Tag("scaled")
    void reusedSegmentsReturnExactlyTheUnflushedRecords() throws IOException {
        int records = Boolean.getBoolean("ostraka.long") ? 600 : 200;
        for (int i = 0; i < records; i++) {
            append(random.nextInt(1 << random.nextInt(19)));
            if (random.nextInt(20) == 0) {
                flushed = written.size() - random.nextInt(Math.min(3, written.size() - flushed));
            }
            assertRecovers(written.size());
        }
        assertThat(segments()).hasSizeBetween(2, 9);
        assertThat(segments().getFirst().getFileName()).isNotEqualTo(Path.of(JournalWriter.name(1)));
    }

    @Test
    void recordsMayEndAnywhereAroundPageAndBufferBoundaries() {
        int overhead = JournalSegment.HEADER_BYTES + JournalSegment.RECORD_HEADER_BYTES + Integer.BYTES;
        for (int boundary : new int[] {4 << 10, 128 << 10}) {
            for (int end = boundary - 30; end < boundary + 6; end++) {
                append(end - overhead);
                append(10);
                assertRecovers(2);
                writer.close();
                JournalWriter.flushAndDelete(engine);
                written.clear();
                writer = new JournalWriter(engine, () -> 0);
            }
        }
    }

    @Test
    void aBacklogOfSegmentsIsDeletedOnceItIsFlushed() throws IOException {
        fillSegments(20);
        flushed = written.size();
        append(300_000);
        append(300_000);
        assertThat(segments()).hasSize(8);
        assertRecovers(written.size());
    }

    @Test
    void aFinalRecordWithAnyMissingSectorIsDiscarded() throws IOException {
        fillSegments(3);
        flushed = written.size();
        append(300_000);
        append(1_000);
        Path newest = segments().getLast();
        byte[] before = Files.readAllBytes(newest);
        append(20_000);
        byte[] after = Files.readAllBytes(newest);
        int start = JournalSegment.HEADER_BYTES + JournalSegment.RECORD_HEADER_BYTES + 1_000 + Integer.BYTES;
        for (int at = start / 512 * 512; at < start + 20_000; at += 512) {
            byte[] image = after.clone();
            System.arraycopy(before, at, image, at, 512);
            Files.write(newest, image);
            assertRecovers(written.size() - 1);
        }
    }

    @Test
    void theNewestSegmentIsWrittenAgainBeforeARecordIsReplayed() throws IOException {
        fillSegments(2);
        Path newest = segments().getLast();
        byte[] bytes = Files.readAllBytes(newest);
        Files.setLastModifiedTime(newest, FileTime.fromMillis(0));
        assertThat(JournalReader.replay(
                        engine,
                        0,
                        _ -> assertThat(newest.toFile().lastModified()).isPositive()))
                .isTrue();
        assertThat(newest).hasBinaryContent(bytes);
    }

    @Test
    void anyDamageBeforeTheFinalRecordIsReported() throws IOException {
        append(20);
        append(20);
        append(20);
        Path segment = segments().getFirst();
        byte[] intact = Files.readAllBytes(segment);
        for (int at = 0; at < JournalSegment.HEADER_BYTES + 2 * (JournalSegment.RECORD_HEADER_BYTES + 24); at++) {
            byte[] damaged = intact.clone();
            damaged[at] ^= (byte) (1 << random.nextInt(8));
            Files.write(segment, damaged);
            assertThatThrownBy(this::replay).hasMessageContaining(segment + " is corrupt");
        }
    }

    @Test
    void damageMattersOnlyInSegmentsThatAreNeeded() throws IOException {
        fillSegments(3);
        Path oldest = segments().getFirst();
        byte[] bytes = Files.readAllBytes(oldest);
        bytes[1_000] ^= 1;
        Files.write(oldest, bytes);
        assertThatThrownBy(this::replay).hasMessageContaining(oldest + " is corrupt");
        flushed = 1;
        assertRecovers(3);
    }

    @Test
    void eachMissingSegmentIsReported() throws IOException {
        fillSegments(3);
        for (Path segment : segments()) {
            Path aside = Files.move(segment, directory.resolve("aside"));
            assertThatThrownBy(this::replay).hasMessageContainingAll(".journal", "missing");
            Files.move(aside, segment);
        }
        for (Path segment : segments()) {
            Files.delete(segment);
        }
        assertThatThrownBy(this::replay).hasMessageContaining("has lost its journal");
    }

    @Test
    void aSegmentThatWasAboutToBeRenamedIsSkipped() throws IOException {
        fillSegments(2);
        flushed = 1;
        append(10);
        Files.move(segments().getLast(), directory.resolve(JournalWriter.name(1)));
        Files.writeString(directory.resolve(JournalWriter.NEWEST), JournalWriter.name(2));
        assertRecovers(2);
    }

    @Test
    void anUnloggedWriteIsDurableOnlyAfterAFlush() {
        byte[] key = {1};
        try (Batch batch = engine.batch()) {
            batch.put(Family.META, key, new byte[] {1});
            var _ = engine.write(batch);
        }
        for (byte value = 2; value < 4; value++) {
            try (Batch batch = engine.batch()) {
                batch.put(Family.META, key, new byte[] {value});
                byte[] previous = {(byte) (value - 1)};
                var _ = engine.writeUnlogged(batch, () -> {
                    try (StoreSnapshot snapshot = engine.read()) {
                        assertThat(snapshot.get(Family.META, key)).isEqualTo(previous);
                    }
                });
            }
            assertThat(engine.durableValue(Family.META, key)).isNotEqualTo(new byte[] {value});
            engine.flush();
            assertThat(engine.durableValue(Family.META, key)).containsExactly(value);
        }
    }

    private void fillSegments(int count) {
        for (int i = 0; i < count; i++) {
            append(300_000);
        }
    }

    private void append(int size) {
        byte[] body = new byte[size];
        random.nextBytes(body);
        written.add(ByteBuffer.wrap(body));
        int split = random.nextInt(size + 1);
        writer.append(
                written.size(),
                1,
                List.of(ByteBuffer.wrap(body, 0, split), ByteBuffer.wrap(body, split, size - split)));
    }

    private List<ByteBuffer> replay() {
        List<ByteBuffer> bodies = new ArrayList<>();
        assertThat(JournalReader.replay(
                        engine,
                        flushed,
                        body -> bodies.add(
                                ByteBuffer.allocate(body.remaining()).put(body).flip())))
                .isTrue();
        return bodies;
    }

    private void assertRecovers(int lastIndex) {
        assertThat(replay()).isEqualTo(written.subList(flushed, lastIndex));
    }

    private List<Path> segments() throws IOException {
        return Directories.list(directory, JournalWriter.SEGMENT_NAMES);
    }
}
