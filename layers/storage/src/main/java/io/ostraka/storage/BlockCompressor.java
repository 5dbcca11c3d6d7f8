package io.ostraka.storage;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.CompressionType;

/** How table files compress documents; see decision 78. A file keeps its compression until it is rewritten. */
@NullMarked
public enum BlockCompressor {
    /** Recent data is soon rewritten, so only the last level is worth Zstandard's CPU time. */
    DEFAULT(CompressionType.LZ4_COMPRESSION, CompressionType.ZSTD_COMPRESSION),
    NONE(CompressionType.NO_COMPRESSION, CompressionType.NO_COMPRESSION),
    SNAPPY(CompressionType.SNAPPY_COMPRESSION, CompressionType.SNAPPY_COMPRESSION),
    ZLIB(CompressionType.ZLIB_COMPRESSION, CompressionType.ZLIB_COMPRESSION),
    ZSTD(CompressionType.ZSTD_COMPRESSION, CompressionType.ZSTD_COMPRESSION);

    private static final int DICTIONARY_BYTES = 16 << 10;

    /** The samples come from this much of a file's beginning, which waits in memory meanwhile. */
    private static final int SAMPLED_BYTES = 8 << 20;

    private final CompressionType upperLevels;
    private final CompressionType lastLevel;

    BlockCompressor(CompressionType upperLevels, CompressionType lastLevel) {
        this.upperLevels = upperLevels;
        this.lastLevel = lastLevel;
    }

    /** Finds a compressor by its lowercase name. */
    public static Optional<BlockCompressor> named(String name) {
        return Stream.of(values())
                .filter(each -> each.name().toLowerCase(Locale.ROOT).equals(name))
                .findFirst();
    }

    CompressionType upperLevels(Family family) {
        return family == Family.RECORDS ? upperLevels : DEFAULT.upperLevels;
    }

    /** Files of the oplog and the undo records move down unread, which needs one compression on all levels. */
    CompressionType lastLevel(Family family) {
        return switch (family) {
            case RECORDS -> lastLevel;
            case INDEX -> DEFAULT.lastLevel;
            case META, OPLOG, UNDO -> DEFAULT.upperLevels;
        };
    }

    /**
     * Returns {@code bottommost_compression_opts}. The dictionary consists of samples, because RocksDB's Java build would
     * decode the entropy tables of a trained one again for every block.
     */
    String lastLevelOptions(Family family) {
        boolean zstd = lastLevel(family) == CompressionType.ZSTD_COMPRESSION;
        boolean dictionary = zstd && family == Family.RECORDS;
        return "{enabled=" + zstd + ";level=1;max_dict_bytes=" + (dictionary ? DICTIONARY_BYTES : 0)
                + ";max_dict_buffer_bytes=" + SAMPLED_BYTES + "}";
    }
}
