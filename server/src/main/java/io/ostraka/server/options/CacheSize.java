package io.ostraka.server.options;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.NullMarked;

/** Reads the size of the storage cache. */
@NullMarked
public final class CacheSize {
    private static final String GIGABYTES = "wiredTigerCacheSizeGB";
    private static final String FRACTION = "wiredTigerCacheSizePct";
    private static final long MIN_BYTES = 32 << 20;

    private CacheSize() {}

    /**
     * The default follows the heap limit, which the JVM derives from the machine, the container or {@code -XX:MaxRAM}. It
     * allows for the caches filling only four fifths of it.
     */
    public static long standard() {
        long heap = Runtime.getRuntime().maxMemory();
        return Math.max(MIN_BYTES, Math.min(heap / 4 * 3, (physicalBytes() - heap) / 2) / 4 * 5);
    }

    static long of(Given given) {
        long bytes = given.value(GIGABYTES)
                .map(text -> (long) (number(GIGABYTES, text, 10_000) * (1L << 30)))
                .or(() -> given.value(FRACTION).map(text -> (long) (fraction(text) * (double) physicalBytes())))
                .orElseGet(CacheSize::standard);
        return Math.max(MIN_BYTES, bytes);
    }

    /** Accepts both 0.25 and 25 for a quarter. */
    private static double fraction(String text) {
        double value = number(FRACTION, text, 100);
        return value < 1 ? value : value / 100;
    }

    private static long physicalBytes() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getTotalMemorySize();
    }

    private static double number(String option, String text, int max) {
        if (!text.matches("\\d*\\.?\\d+") || Double.parseDouble(text) == 0 || Double.parseDouble(text) > max) {
            throw new OptionError(
                    "--" + option + " must be a positive number of at most " + max + ", not '" + text + "'.");
        }
        return Double.parseDouble(text);
    }
}
