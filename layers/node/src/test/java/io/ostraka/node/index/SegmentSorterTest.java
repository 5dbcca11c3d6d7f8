package io.ostraka.node.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Clock;
import io.ostraka.node.member.FolderSpill;
import io.ostraka.storage.directory.Ballast;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.directory.SpillFolder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class SegmentSorterTest {
    @Test
    void indexesShareASegmentThatFitsTheDisk(@TempDir Path directory) {
        DiskMonitor disk =
                new DiskMonitor(() -> new DiskMonitor.Usage(400_000, 0, 0), 0, new Ballast(directory, 0), Clock.SYSTEM);
        try (SpillFolder files = SpillFolder.open(directory, disk);
                SegmentSorter sorter = new SegmentSorter(2, 10_000, new FolderSpill(files), () -> {})) {
            List<List<Long>> added = List.of(new ArrayList<>(), new ArrayList<>());
            Random random = new Random(1);
            while (!sorter.isFull()) {
                int index = random.nextInt(4) / 3;
                long value = random.nextInt(256);
                sorter.add(
                        index,
                        new EntryBuffer.Entry(
                                new KeyString(new byte[] {(byte) value}, new byte[0]), RecordId.position(value)));
                added.get(index).add(value);
            }
            assertThat(files.bytes()).isBetween(90_000L, 101_000L);

            for (int index = 0; index < 2; index++) {
                List<Long> read = new ArrayList<>();
                sorter.drain(
                        index,
                        rows -> rows.forEachRemaining(row ->
                                read.add(EntryBuffer.Entry.of(row).record().number())));
                assertThat(read).isEqualTo(added.get(index).stream().sorted().toList());
            }
            assertThat(files.bytes()).isZero();
        }
    }
}
