package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens what a power failure can leave of RocksDB's manifest and write-ahead log. An image is a copy of an open store. */
class TornFilesTest {
    private static final int SECTOR = 512;
    private static final String MANIFEST = "MANIFEST-\\d+";
    private static final String LOG = "\\d+\\.log";
    private static final String TABLE = "\\d+\\.sst";

    @TempDir
    Path root;

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private Engine engine;
    private int keyBytes = 300;
    private int written;
    private int images;

    @BeforeEach
    void open() {
        engine = Engine.open(root.resolve("db"), resources);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    /** The manifest holds the first and last key of each table, so long keys make its records span blocks. */
    @ParameterizedTest
    @ValueSource(ints = {300, 9_000})
    void aFlushWhoseManifestRecordsLackASectorIsRecoveredFromTheLog(int keyBytes) throws IOException {
        this.keyBytes = keyBytes;
        writeAndRecordFlush();
        int synced = manifestBytes();
        Path intact = duringManifestSync();
        int end = manifestBytes();
        assertThat(end - synced).isGreaterThan(4 * SECTOR);
        int step = keyBytes < SECTOR ? 1 : 31;
        for (int sector = synced / SECTOR; sector * SECTOR < end; sector += step) {
            Path image = copy(intact);
            zero(file(image, MANIFEST), Math.max(synced, sector * SECTOR), (sector + 1) * SECTOR);
            assertOpensWith(image, written);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFirstFlushAfterAStartCanBeTorn(boolean restarted) throws IOException {
        if (restarted) {
            write();
            engine.close();
            open();
        }
        int synced = manifestBytes();
        Path image = duringManifestSync();
        zeroSectorAfter(file(image, MANIFEST), synced);
        assertOpensWith(image, written);
        assertOpensWith(image, written);
    }

    @Test
    void unloggedWritesOfATornFlushAreLeftToTheirOwnLog() throws IOException {
        writeAndRecordFlush();
        int synced = manifestBytes();
        try (Batch batch = batch(written)) {
            var _ = engine.writeUnlogged(batch);
        }
        engine.flush();
        Path image = copy(engine.folder());
        zeroSectorAfter(file(image, MANIFEST), synced);
        assertOpensWith(image, written);
    }

    @Test
    void aTornTailIsAcceptedAfterARestartAndANewManifest() throws IOException {
        keyBytes = 200_000;
        Random random = new Random(1);
        int rollovers = 0;
        for (int step = 0; step < 8; step++) {
            if (step == 1) {
                engine.close();
                open();
            }
            Path manifest = file(engine.folder(), MANIFEST);
            try (Batch batch = batch(written++)) {
                var _ = random.nextBoolean() ? engine.write(batch) : engine.writeUnlogged(batch);
            }
            engine.files().freeze();
            Path image = copy(engine.folder());
            rollovers += manifest.equals(file(engine.folder(), MANIFEST)) ? 0 : 1;
            engine.files().unfreeze();
            Files.write(file(image, MANIFEST), new byte[SECTOR], StandardOpenOption.APPEND);
            assertOpensWith(image, written);
            Directories.delete(image);
        }
        assertThat(rollovers).isPositive();
    }

    @Test
    void aHoleBeforeTheRecordedLengthIsDamage() throws IOException {
        writeAndRecordFlush();
        int synced = manifestBytes();
        Path image = duringManifestSync();
        zeroSectorAfter(file(image, MANIFEST), synced - 2 * SECTOR);
        assertRefused(image, MANIFEST, "is corrupt");
    }

    @Test
    void aFlippedBitBeforeAValidRecordIsDamage() throws IOException {
        int synced = manifestBytes();
        Path image = duringManifestSync();
        byte[] bytes = Files.readAllBytes(file(image, MANIFEST));
        bytes[synced + 100] ^= 1;
        Files.write(file(image, MANIFEST), bytes);
        assertRefused(image, MANIFEST, "is corrupt");
    }

    @Test
    void aHoleIsDamageIfNoLengthIsRecorded() throws IOException {
        int synced = manifestBytes();
        Path image = duringManifestSync();
        zeroSectorAfter(file(image, MANIFEST), synced);
        Files.delete(image.resolve("ostraka.manifest"));
        assertRefused(image, MANIFEST, "is corrupt");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHoleIsDamageIfTheFlushHasDeletedItsLog(boolean flushedBefore) throws IOException {
        if (flushedBefore) {
            writeAndRecordFlush();
        }
        int synced = manifestBytes();
        write();
        Path log = file(engine.folder(), LOG);
        engine.flush();
        write();
        Path image = copy(engine.folder());
        Files.deleteIfExists(image.resolve(log.getFileName()));
        zeroSectorAfter(file(image, MANIFEST), synced);
        assertRefused(image, MANIFEST, "an earlier journal (*.log) is missing");
    }

    @Test
    void aHoleIsDamageIfTheCompactionHasDeletedItsInput() throws IOException {
        keyBytes = 2_000;
        writeAndRecordFlush();
        writeAndRecordFlush();
        int synced = manifestBytes();
        Path before = copy(engine.folder());
        engine.compact(Family.META, new byte[] {0}, new byte[] {-1}, true, () -> {});
        Path image = copy(engine.folder());
        zeroSectorAfter(file(image, MANIFEST), synced);
        for (Path table : Directories.list(image, TABLE)) {
            if (!engine.files().tables().contains(engine.folder().resolve(table.getFileName()))) {
                Files.delete(table);
            }
        }
        assertRefused(image, MANIFEST, ".sst");

        addMissing(before, TABLE, image);
        assertOpensWith(image, written);
    }

    @Test
    void onlyTheLastRecordOfTheLogCanLackASector() throws IOException {
        keyBytes = 9_000;
        write();
        int synced = (int) Files.size(file(engine.folder(), LOG));
        write();
        int end = (int) Files.size(file(engine.folder(), LOG));
        for (int sector = synced / SECTOR; sector * SECTOR < end; sector += 20) {
            Path image = copy(engine.folder());
            zero(file(image, LOG), Math.max(synced, sector * SECTOR), (sector + 1) * SECTOR);
            assertOpensWith(image, written - 1);
        }
        Path image = copy(engine.folder());
        zeroSectorAfter(file(image, LOG), 0);
        assertRefused(image, LOG, "is corrupt");
    }

    /** After a failed sync, Linux serves pages that are not on the disk. Only a new file is certain to be there. */
    @Test
    void aRecoveredStoreNeedsNeitherItsOldManifestNorItsOldLog() throws IOException {
        writeAndRecordFlush();
        write();
        Path image = copy(engine.folder());
        List<Path> old = Directories.list(image, MANIFEST + "|" + LOG);
        try (Engine recovered = Engine.open(image, resources)) {
            assertThat(old).hasSizeGreaterThan(1).noneMatch(Files::exists);
            assertOpensWith(copy(recovered.folder()), written);
        }
    }

    /** Writes and flushes. Returns an image in which RocksDB has not yet deleted the flushed log. */
    private Path duringManifestSync() throws IOException {
        write();
        Path before = copy(engine.folder());
        engine.flush();
        Path image = copy(engine.folder());
        addMissing(before, LOG, image);
        return image;
    }

    private void writeAndRecordFlush() {
        write();
        engine.flush();
        engine.files().recordManifest();
    }

    private void write() {
        try (Batch batch = batch(written++)) {
            var _ = engine.write(batch);
        }
    }

    private Batch batch(int number) {
        Batch batch = engine.batch();
        for (Family family : List.of(Family.META, Family.OPLOG, Family.UNDO)) {
            batch.put(family, key(number), new byte[] {1});
        }
        return batch;
    }

    private byte[] key(int number) {
        byte[] key = new byte[keyBytes];
        new Random(number).nextBytes(key);
        key[0] = 'z';
        return key;
    }

    private void assertOpensWith(Path image, int batches) {
        try (Engine recovered = Engine.open(image, resources);
                StoreSnapshot snapshot = recovered.read()) {
            for (int number = 0; number <= batches; number++) {
                for (Family family : List.of(Family.META, Family.OPLOG, Family.UNDO)) {
                    assertThat(snapshot.get(family, key(number)) != null)
                            .as("batch %d in %s", number, family)
                            .isEqualTo(number < batches);
                }
            }
        }
    }

    private void assertRefused(Path image, String name, String reason) throws IOException {
        List<Path> files = Directories.list(image, ".*");
        Path damaged = file(image, name);
        byte[] bytes = Files.readAllBytes(damaged);
        assertThatThrownBy(() -> Engine.open(image, resources).close())
                .hasMessageContainingAll(damaged.toString(), reason);
        assertThat(Directories.list(image, ".*")).isEqualTo(files);
        assertThat(damaged).hasBinaryContent(bytes);
    }

    private int manifestBytes() throws IOException {
        return (int) Files.size(file(engine.folder(), MANIFEST));
    }

    private static Path file(Path directory, String name) throws IOException {
        return Directories.list(directory, name).getLast();
    }

    private static void zeroSectorAfter(Path file, int offset) throws IOException {
        int start = (offset / SECTOR + 1) * SECTOR;
        zero(file, start, start + SECTOR);
    }

    private static void zero(Path file, int from, int to) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, from, Math.min(to, bytes.length), (byte) 0);
        Files.write(file, bytes);
    }

    private Path copy(Path directory) throws IOException {
        Path image = Files.createDirectory(root.resolve("image" + images++));
        addMissing(directory, ".*", image);
        return image;
    }

    private static void addMissing(Path directory, String name, Path image) throws IOException {
        for (Path file : Directories.list(directory, name)) {
            try {
                Files.copy(file, image.resolve(file.getFileName()));
            } catch (FileAlreadyExistsException | NoSuchFileException _) {
                // RocksDB deletes obsolete files in the background.
            }
        }
    }
}
