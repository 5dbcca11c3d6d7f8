package io.ostraka.node.apply;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StoreSnapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Reads in parallel the records that proposals replace or delete, which the apply thread needs for undo records. Thread-safe. */
@NullMarked
final class RecordPrefetcher {
    /** The threads mostly wait for the disk. */
    private static final int THREADS = Math.clamp(2L * Runtime.getRuntime().availableProcessors(), 16, 64);

    private static final int MIN_KEYS_PER_THREAD = 4;

    private final Engine engine;

    /** Shared by the members of the JVM. Idle threads end, so the pool needs no closing. */
    private static final ThreadPoolExecutor READERS = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("prefetch-", 0).factory());

    static {
        READERS.allowCoreThreadTimeOut(true);
    }

    RecordPrefetcher(Engine engine) {
        this.engine = engine;
    }

    /** Returns when all records have been read. */
    void prefetch(List<byte[]> proposals) {
        List<byte[]> keys = keys(proposals);
        AtomicInteger next = new AtomicInteger();
        CompletableFuture.allOf(Stream.generate(() -> CompletableFuture.runAsync(() -> read(keys, next), READERS))
                        .limit(Math.min(THREADS, Math.ceilDiv(keys.size(), MIN_KEYS_PER_THREAD)))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private void read(List<byte[]> keys, AtomicInteger next) {
        try (StoreSnapshot snapshot = engine.read()) {
            for (int at = next.getAndIncrement(); at < keys.size(); at = next.getAndIncrement()) {
                var _ = snapshot.get(Family.RECORDS, keys.get(at));
            }
        }
    }

    private List<byte[]> keys(List<byte[]> proposals) {
        List<byte[]> keys = new ArrayList<>();
        Map<Integer, Long> lastRecords = new HashMap<>();
        for (byte[] proposal : proposals) {
            for (Change change : ProposalCodec.decode(proposal).changes()) {
                if (change instanceof Change.Purge) {
                    break;
                }
                switch (change) {
                    case Change.PutRecord(int collection, RecordId id, var _)
                    when id.number() <= lastRecords.computeIfAbsent(collection, this::lastRecord) ->
                        keys.add(new RecordStore(collection).key(id));
                    case Change.PatchRecord patch -> keys.add(new RecordStore(patch.collection()).key(patch.id()));
                    case Change.DeleteRecord(int collection, RecordId id) ->
                        keys.add(new RecordStore(collection).key(id));
                    default -> {}
                }
            }
        }
        return keys;
    }

    /** A record with a higher number is an insert. */
    private long lastRecord(int collection) {
        try (StoreSnapshot snapshot = engine.read()) {
            byte[] totals = snapshot.get(Family.META, MetaRows.totalsKey(collection));
            return totals == null ? 0 : Totals.lastRecord(totals).orElse(Long.MAX_VALUE);
        }
    }
}
