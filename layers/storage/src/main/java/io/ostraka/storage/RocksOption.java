package io.ostraka.storage;

import io.ostraka.core.error.ErrorCode;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The RocksDB options that an operator can set. {@link StorageLimits} derives their defaults from the host. */
@NullMarked
public enum RocksOption {
    BLOCK_CACHE(1 << 20, 1L << 44),
    BLOCK_SIZE(1 << 10, 1 << 20),
    BYTES_PER_SYNC(0, 1 << 30),
    COMPACTION_READAHEAD_SIZE(0, 64 << 20),
    DB_WRITE_BUFFER_SIZE(4 << 20, 64L << 30),
    MAX_BACKGROUND_JOBS(2, 256),
    MAX_BYTES_FOR_LEVEL_BASE(1 << 20, 1L << 40),
    MAX_SUBCOMPACTIONS(1, 64),
    RATE_LIMITER_BYTES_PER_SEC(0, 1L << 40),
    TARGET_FILE_SIZE_BASE(4 << 10, 512 << 20),
    WRITE_BUFFER_SIZE(1 << 20, 16L << 30);

    private static final Pattern NUMBER = Pattern.compile("(\\d{1,18})([kmg]?)");

    private final long min;
    private final long max;

    RocksOption(long min, long max) {
        this.min = min;
        this.max = max;
    }

    /** Returns RocksDB's name for this option. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Parses text such as {@code block_size=16k;max_subcompactions=4}. Throws BadValue. */
    static Map<RocksOption, Long> parse(String text) {
        Map<RocksOption, Long> values = new EnumMap<>(RocksOption.class);
        for (String setting : text.split(";", -1)) {
            if (!setting.isBlank()) {
                String[] parts = setting.split("=", 2);
                RocksOption option = named(parts[0].strip());
                if (values.put(option, option.value(parts.length == 2 ? parts[1].strip() : "")) != null) {
                    throw ErrorCode.BAD_VALUE.because("rocksdbOptions sets %s twice.", option.label());
                }
            }
        }
        return values;
    }

    private static RocksOption named(String name) {
        return Stream.of(values())
                .filter(option -> option.label().equals(name))
                .findFirst()
                .orElseThrow(() -> ErrorCode.BAD_VALUE.because(
                        "rocksdbOptions cannot set '%s'. It can set %s.",
                        name, Stream.of(values()).map(RocksOption::label).collect(Collectors.joining(", "))));
    }

    private long value(String text) {
        Matcher number = NUMBER.matcher(text.toLowerCase(Locale.ROOT));
        if (number.matches()) {
            int shift = 10 * List.of("", "k", "m", "g").indexOf(number.group(2));
            long amount = Long.parseLong(number.group(1));
            if (amount <= (max >> shift) && (amount << shift) >= min) {
                return amount << shift;
            }
        }
        throw ErrorCode.BAD_VALUE.because(
                "%s in rocksdbOptions must be an integer from %d to %d, optionally with k, m or g, not '%s'.",
                label(), min, max, text);
    }
}
