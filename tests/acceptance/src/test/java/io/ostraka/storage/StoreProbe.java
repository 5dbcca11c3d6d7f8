package io.ostraka.storage;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksIterator;
import org.rocksdb.TickerType;

/** Gives the aging test access to a store's raw keys and counters. */
@NullMarked
public final class StoreProbe {
    private StoreProbe() {}

    /** Visits each live key of a column family with its size and that of its value. They are what a full compaction keeps. */
    public static void scan(StoreSnapshot snapshot, Family family, BiConsumer<byte[], Long> visitor) {
        byte[] end = new byte[32];
        Arrays.fill(end, (byte) -1);
        try (StoreIterator opened = snapshot.openUnpooled(family, end)) {
            RocksIterator rows = opened.iterator();
            for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                byte[] key = rows.key();
                visitor.accept(key, (long) key.length + rows.value(new byte[1]));
            }
        }
    }

    /** Returns how many tombstones and old versions the store's closed iterators have stepped over. */
    public static long skippedKeys(Engine engine) {
        engine.idle().closeAll();
        return engine.withStore(
                "read a counter", store -> store.statistics().handle().getTickerCount(TickerType.NUMBER_ITER_SKIP));
    }

    /** Reports each later range deletion as its column family and its two bounds in hexadecimal. */
    public static void observeRangeDeletions(Engine engine, Consumer<List<String>> observer) {
        engine.addListener(new WriteListener() {
            @Override
            public void wrote(Batch batch) {
                for (Family family : Family.values()) {
                    batch.writes(family).stream()
                            .filter(write -> write.kind() != Batch.Kind.PUT && write.size() > 0)
                            .forEach(write -> observer.accept(List.of(
                                    family.name(),
                                    HexFormat.of().formatHex(write.key()),
                                    HexFormat.of().formatHex(write.value()))));
                }
            }

            @Override
            public void storeReplaced() {}
        });
    }
}
