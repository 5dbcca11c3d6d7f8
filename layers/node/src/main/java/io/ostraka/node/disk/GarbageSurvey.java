package io.ostraka.node.disk;

import io.ostraka.node.apply.MetaRows;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.disk.Garbage.Kind;
import io.ostraka.node.disk.Garbage.Range;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RangeSweep.Target;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.undo.UndoRecords;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the garbage that is worth compacting; see decision 70. Dropped ranges are derived from the catalog and deletions from
 * stored counts, so both survive a restart. Single-use.
 */
@NullMarked
final class GarbageSurvey {
    private static final long MIN_BYTES = 1 << 20;

    /** A sweep can rewrite about this much recent data in the upper levels, however little it frees. */
    private static final long SWEEP_COST_BYTES = 512 << 20;

    /** The most that a record's key, filter and index entries add to its document. */
    private static final long RECORD_OVERHEAD_BYTES = 32;

    /** Garbage must reach this fraction of the live data around it. */
    private static final double MIN_GAIN = 0.1;

    private static final double MIN_GAIN_ON_LOW_DISK = 0.01;

    private final Engine engine;
    private final Snapshot snapshot;
    private final boolean diskLow;
    private final double gain;
    private final Map<Garbage.Key, Long> sweptSizes;
    private final Set<Garbage.Key> seen = new HashSet<>();

    /** Creates a survey. It removes the entries of {@code sweptSizes}, the sizes after earlier sweeps, that it no longer needs. */
    GarbageSurvey(Engine engine, Snapshot snapshot, boolean diskLow, Map<Garbage.Key, Long> sweptSizes) {
        this.engine = engine;
        this.snapshot = snapshot;
        this.diskLow = diskLow;
        this.sweptSizes = sweptSizes;
        gain = diskLow ? MIN_GAIN_ON_LOW_DISK : MIN_GAIN;
    }

    /** Runs the survey. The snapshot history still needs the dropped data of the {@code retained} idents. */
    List<Garbage> run(Set<Integer> retained) {
        List<Garbage> data = new ArrayList<>(dropped(retained));
        for (CollectionEntry entry : snapshot.catalog().all()) {
            inCollection(entry).ifPresent(data::add);
        }
        data.removeIf(this::wasSwept);
        data.sort(Comparator.comparingInt(Garbage::ident));
        List<Garbage> found = new ArrayList<>(worthwhileRuns(data));
        for (Garbage log : inLogs()) {
            long live = familyBytes(engine, log.ranges().getFirst().family()) - log.bytes();
            if (!wasSwept(log) && log.bytes() >= gain * live && repaysSweep(log.bytes(), live, 1)) {
                found.add(log);
            }
        }
        sweptSizes.keySet().retainAll(seen);
        return found;
    }

    /** Whether only an error of the estimate remains. The size of an empty range can be a block, for example. */
    private boolean wasSwept(Garbage garbage) {
        Long swept = sweptSizes.get(garbage.key());
        boolean unchanged = swept != null && garbage.countedBytes() == 0 && garbage.size(engine) == swept;
        if (unchanged) {
            seen.add(garbage.key());
        }
        return unchanged;
    }

    private boolean repaysSweep(long bytes, long liveBytes, double costShare) {
        return bytes >= MIN_BYTES && (diskLow || bytes >= costShare * Math.min(liveBytes, SWEEP_COST_BYTES));
    }

    /** Small collections share files, so neighbors are judged together. */
    private List<Garbage> worthwhileRuns(List<Garbage> sorted) {
        List<Garbage> found = new ArrayList<>();
        long total = dataBytes(0, -1);
        for (int start = 0, end; start < sorted.size(); start = end) {
            Garbage first = sorted.get(start);
            long bytes = first.bytes();
            for (end = start + 1;
                    end < sorted.size()
                            && bytes + sorted.get(end).bytes()
                                    >= gain
                                            * dataBytes(
                                                    first.ident(),
                                                    sorted.get(end).ident());
                    end++) {
                bytes += sorted.get(end).bytes();
            }
            List<Garbage> run = sorted.subList(start, end);
            // Deletions recur, and must not multiply the writes. A drop is usually meant to free space.
            long dropped = run.stream()
                    .filter(each -> each.kind() == Kind.DROPPED)
                    .mapToLong(Garbage::bytes)
                    .sum();
            if (repaysSweep(bytes, total - bytes, 1) || repaysSweep(dropped, total - bytes, MIN_GAIN)) {
                found.addAll(run);
            }
        }
        return found;
    }

    private Optional<Garbage> inCollection(CollectionEntry entry) {
        long deleted = MetaRows.deletedBytes(snapshot.store(), entry.ident());
        if (deleted == 0 && !diskLow) {
            return Optional.empty();
        }
        Totals totals = snapshot.totals(entry);
        long live = totals.bytes() + RECORD_OVERHEAD_BYTES * totals.documents();
        if (diskLow) {
            // A sweep of the tombstones is cheaper, so it comes first if they can explain most of the excess.
            List<Range> ranges = ranges(entry, Target.OLD_VERSIONS, live);
            long excess = ranges.getFirst().size(engine) - live;
            if (excess >= MIN_BYTES && excess >= MIN_GAIN * live && excess > 2 * deleted) {
                return Optional.of(new Garbage(Kind.OVERWRITTEN, entry.ident(), ranges, excess, deleted));
            }
        }
        // Blocks are much smaller than their documents, and than the rows that sealing has deleted.
        long kept = entry.isInSeriesOrder()
                ? Math.min(totals.bytes(), dataBytes(entry.ident(), entry.ident() + 1))
                : totals.bytes();
        if (deleted == 0 || deleted < gain * kept) {
            return Optional.empty();
        }
        // The count includes updates that shrank documents.
        List<Range> ranges = ranges(entry, deleted >= totals.bytes() ? Target.OLD_VERSIONS : Target.DELETED_KEYS, live);
        double share = (double) deleted / (deleted + kept);
        long size = ranges.stream().mapToLong(range -> range.size(engine)).sum();
        return Optional.of(new Garbage(Kind.DELETED, entry.ident(), ranges, (long) (share * size), deleted));
    }

    private static List<Range> ranges(CollectionEntry entry, Target target, long liveBytes) {
        RecordStore records = new RecordStore(entry.ident());
        List<Range> ranges = new ArrayList<>();
        ranges.add(new Range(Family.RECORDS, records.start(), records.end(), target, liveBytes));
        for (IndexStore entries : entry.indexStores()) {
            ranges.add(new Range(Family.INDEX, entries.start(), entries.end(), Target.DELETED_KEYS, Long.MAX_VALUE));
        }
        return ranges;
    }

    private List<Garbage> dropped(Set<Integer> retained) {
        IntStream.Builder used = IntStream.builder().add(Integer.MAX_VALUE);
        retained.forEach(used::add);
        for (CollectionEntry entry : snapshot.catalog().all()) {
            used.add(entry.ident());
            // The conversion of a time series drops the entries of the index that becomes implicit.
            entry.indexes().stream()
                    .filter(index -> !(index.isImplicit() && entry.isTimeSeries()))
                    .forEach(index -> used.add(index.ident()));
        }
        List<Garbage> found = new ArrayList<>();
        int[] idents = used.build().sorted().toArray();
        Set<Integer> serials =
                Arrays.stream(idents).mapToObj(IndexStore::serial).collect(Collectors.toSet());
        int from = 1;
        for (int ident : idents) {
            // Padded indexes leave gaps that never held data, but whose estimated size can be a block.
            boolean neverUsed =
                    IntStream.range(from, ident).map(IndexStore::serial).allMatch(serials::contains);
            long bytes = neverUsed ? 0 : dataBytes(from, ident);
            if (bytes > 0) {
                found.add(new Garbage(
                        Kind.DROPPED,
                        from,
                        List.of(unused(Family.RECORDS, from, ident), unused(Family.INDEX, from, ident)),
                        bytes,
                        0));
            }
            from = ident + 1;
        }
        return found;
    }

    private Range unused(Family family, int from, int to) {
        // A drop keeps the records that oplog entries of data format 4 refer to.
        long live =
                family == Family.RECORDS ? engine.files().remainingBytes(family, Keys.ofInt(from), Keys.ofInt(to)) : 0;
        return new Range(
                family, Keys.ofInt(from), Keys.ofInt(to), live == 0 ? Target.WHOLE_RANGE : Target.DELETED_KEYS, live);
    }

    private List<Garbage> inLogs() {
        return List.of(
                inLog(
                        Kind.OPLOG,
                        new Range(
                                Family.OPLOG,
                                OplogRow.key(0, 0),
                                OplogRow.key(snapshot.oplogFrom(), 0),
                                Target.WHOLE_RANGE,
                                0)),
                inLog(
                        Kind.OPLOG_IMAGES,
                        new Range(
                                Family.OPLOG,
                                OplogImages.key(0),
                                OplogImages.key(-1),
                                Target.DELETED_KEYS,
                                snapshot.oplogTotals().bytes())),
                inLog(
                        Kind.HISTORY,
                        new Range(
                                Family.UNDO,
                                UndoRecords.start(0),
                                UndoRecords.start(snapshot.historyStart()),
                                Target.WHOLE_RANGE,
                                0)));
    }

    private Garbage inLog(Kind kind, Range range) {
        return new Garbage(kind, 0, List.of(range), range.size(engine) - range.liveBytes(), 0);
    }

    private long dataBytes(int fromIdent, int toIdent) {
        return dataBytes(engine, fromIdent, toIdent);
    }

    static long dataBytes(Engine engine, int fromIdent, int toIdent) {
        byte[] from = Keys.ofInt(fromIdent);
        byte[] to = Keys.ofInt(toIdent);
        return engine.estimatedBytes(Family.RECORDS, from, to) + engine.estimatedBytes(Family.INDEX, from, to);
    }

    static long familyBytes(Engine engine, Family family) {
        byte[] end = new byte[2 * Long.BYTES];
        Arrays.fill(end, (byte) -1);
        return engine.estimatedBytes(family, new byte[1], end);
    }
}
