package io.ostraka.storage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyMetaData;
import org.rocksdb.LevelMetaData;
import org.rocksdb.SstFileMetaData;

/**
 * The first few table files of a range to compact.
 *
 * @param end the key at which the step ends
 * @param outputBytes an estimate of the disk space that the step takes before it deletes its inputs
 * @param rewritesLastLevel whether files of the last level are rewritten even if no file above overlaps them
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
record CompactionStep(byte[] end, long outputBytes, boolean rewritesLastLevel) {
    private static final int FILES = 4;

    /** At least {@code deletedBytes} of the range are deleted or overwritten. */
    static CompactionStep plan(
            ColumnFamilyMetaData family, byte[] from, byte[] to, long deletedBytes, boolean allDeleted) {
        List<LevelMetaData> levels = family.levels().stream()
                .filter(level -> !level.files().isEmpty())
                .toList();
        byte[] end = overlapping(family.levels().getLast(), from, to).stream()
                .map(SstFileMetaData::smallestKey)
                .filter(key -> Arrays.compareUnsigned(key, from) > 0)
                .skip(FILES)
                .findFirst()
                .orElse(to);
        long output = 0;
        for (int i = 0; i < levels.size(); i++) {
            // Level 0 files overlap each other, so they are compacted together.
            LevelMetaData level = levels.get(i);
            List<SstFileMetaData> inputs =
                    new ArrayList<>(level.level() == 0 ? level.files() : overlapping(level, from, end));
            if (!inputs.isEmpty() && i + 1 < levels.size()) {
                inputs.addAll(overlapping(
                        levels.get(i + 1),
                        inputs.stream()
                                .map(SstFileMetaData::smallestKey)
                                .min(Arrays::compareUnsigned)
                                .orElseThrow(),
                        inputs.stream()
                                .map(SstFileMetaData::largestKey)
                                .max(Arrays::compareUnsigned)
                                .orElseThrow()));
            }
            output = Math.max(
                    output,
                    inputs.stream()
                            .filter(file -> !allDeleted || !isWithin(file, from, to))
                            .mapToLong(SstFileMetaData::size)
                            .sum());
        }
        return new CompactionStep(end, Math.clamp(family.size() - deletedBytes, 0, output), true);
    }

    static List<SstFileMetaData> overlapping(LevelMetaData level, byte[] from, byte[] to) {
        return level.files().stream()
                .filter(file -> Arrays.compareUnsigned(file.largestKey(), from) >= 0
                        && Arrays.compareUnsigned(file.smallestKey(), to) <= 0)
                .toList();
    }

    private static boolean isWithin(SstFileMetaData file, byte[] from, byte[] to) {
        return Arrays.compareUnsigned(file.smallestKey(), from) >= 0
                && Arrays.compareUnsigned(file.largestKey(), to) <= 0;
    }
}
