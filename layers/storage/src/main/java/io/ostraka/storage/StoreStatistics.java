package io.ostraka.storage;

import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.HistogramType;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/** RocksDB's counters for one store, since it was opened. Thread-safe. */
@NullMarked
final class StoreStatistics implements AutoCloseable {
    /** Histograms are off, because they read the clock in every call. */
    private final Statistics statistics = new Statistics(EnumSet.allOf(HistogramType.class));

    Statistics handle() {
        return statistics;
    }

    /** Returns the figures by their names in {@code serverStatus}. */
    Map<String, Long> read(StoreHandles store) throws RocksDBException {
        Map<String, Long> figures = new LinkedHashMap<>();
        figures.put("blockCacheHits", sum(TickerType.BLOCK_CACHE_HIT));
        figures.put("blockCacheMisses", sum(TickerType.BLOCK_CACHE_MISS));
        figures.put(
                "bloomFilterSkips",
                sum(
                        TickerType.BLOOM_FILTER_USEFUL,
                        TickerType.LAST_LEVEL_SEEK_FILTERED,
                        TickerType.NON_LAST_LEVEL_SEEK_FILTERED));
        figures.put("tableReadBytes", sum(TickerType.LAST_LEVEL_READ_BYTES, TickerType.NON_LAST_LEVEL_READ_BYTES));
        figures.put("flushWrittenBytes", sum(TickerType.FLUSH_WRITE_BYTES));
        figures.put("compactionReadBytes", sum(TickerType.COMPACT_READ_BYTES));
        figures.put("compactionWrittenBytes", sum(TickerType.COMPACT_WRITE_BYTES));
        figures.put("stallMicros", sum(TickerType.STALL_MICROS));
        figures.put("runningCompactions", store.database().getLongProperty("rocksdb.num-running-compactions"));
        for (Family family : Family.values()) {
            List<LevelSize> levels = LevelSize.of(store, family);
            figures.merge("level0Files", levels.getFirst().files(), Math::max);
            figures.merge(
                    "tableFiles", levels.stream().mapToLong(LevelSize::files).sum(), Long::sum);
        }
        return figures;
    }

    private long sum(TickerType... tickers) {
        return Stream.of(tickers).mapToLong(statistics::getTickerCount).sum();
    }

    @Override
    public void close() {
        statistics.close();
    }
}
