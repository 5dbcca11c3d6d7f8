package io.ostraka.sharding.shard;

import io.ostraka.command.request.cluster.FindChunksRequest;
import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.protocol.ChunkRequests.CommitSplitRequest;
import io.ostraka.sharding.protocol.ChunkRequests.MarkJumboRequest;
import io.ostraka.sharding.protocol.ChunkRequests.MoveTopChunkRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonMaxKey;
import org.bson.BsonValue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits chunks that have outgrown the chunk size. Writers tell it how many bytes go into which chunk; a chunk that got
 * a part of the chunk size since it was last looked at, or that is new here, is looked at by its index. Nothing
 * happens while the config servers are away: attempts come less and less often.
 */
public final class Splitter {
    /**
     * How it works.
     *
     * @param part a chunk is looked at when this part of the chunk size has been written to it, as MongoDB did
     * @param lookMillis how often it looks for new chunks
     */
    public record Limits(int part, long lookMillis) {
        public static final Limits DEFAULT = new Limits(5, 500);
    }

    private static final Logger LOG = LoggerFactory.getLogger(Splitter.class);
    private static final long CALL_MILLIS = 30_000;

    /** Allowance for writes that an earlier check counted but that had not committed. */
    private static final long IN_FLIGHT_BYTES = 8 << 20;

    /** The second recheck, for slow commits, comes this many times later than the first. */
    private static final int LATE_RECHECK_FACTOR = 20;

    /** Writes to the last chunk of which so many in a hundred go to its very end are a rising key. */
    private static final int RISING_PERCENT = 80;

    /** RocksDB's estimates are too coarse for the index of a collection with fewer documents. */
    private static final long MIN_ESTIMATED_DOCUMENTS = 20_000;

    /** Smaller chunks are cheap to scan, and their estimates are coarse. */
    private static final long MIN_ESTIMATED_CHUNK_BYTES = 8 << 20;

    private static final int ENTRIES_PER_STEP = 20_000;

    /** Covers the bounds of any shard key. */
    private static final KeyRange ALL_KEYS = new KeyRange(new byte[0], new byte[] {(byte) 0xFF, (byte) 0xFF});

    /** A chunk by its collection and lower end. */
    private record ChunkId(Namespace namespace, ByteBuffer min) {
        static final Comparator<ChunkId> ORDER =
                Comparator.comparing(ChunkId::namespace).thenComparing(id -> id.min.array(), Arrays::compareUnsigned);

        static ChunkId of(Namespace namespace, Chunk chunk) {
            return new ChunkId(namespace, ByteBuffer.wrap(chunk.range().min()));
        }
    }

    /** What a check depended on. A migration changes the versions of other chunks, so the bound identifies one. A new size limit applies to idle chunks too. */
    private record Checked(Generation generation, ByteBuffer max, long chunkBytes, boolean autosplit) {
        static Checked of(RoutingReply known, Chunk chunk) {
            return new Checked(
                    known.table().orElseThrow().generation(),
                    ByteBuffer.wrap(chunk.range().max()),
                    known.chunkBytes(),
                    known.autosplit());
        }
    }

    /** The routing for which a collection's chunks were last compared with their checks. */
    private record Compared(PlacementVersion version, long chunkBytes, boolean autosplit) {
        static Compared of(RoutingReply known) {
            return new Compared(known.table().orElseThrow().highest(), known.chunkBytes(), known.autosplit());
        }

        /** Whether only the chunks above this version need another comparison. */
        boolean precedes(Compared now) {
            return version.generation().equals(now.version.generation())
                    && !version.isNewerThan(now.version)
                    && chunkBytes == now.chunkBytes
                    && autosplit == now.autosplit;
        }
    }

    /** A key of a chunk that is flagged as jumbo, and the checks that were due since. */
    private record JumboMark(Generation generation, BsonDocument key, AtomicLong checks) {}

    /** What was written to a chunk since it was looked at. */
    private static final class Written {
        private final AtomicLong bytes = new AtomicLong();
        private long writes;
        private long atTheEnd;
        private byte[] greatest;
        private final int heapBytes;

        Written(int heapBytes) {
            this.heapBytes = heapBytes;
        }

        synchronized void note(byte[] key) {
            writes++;
            if (greatest == null || Arrays.compareUnsigned(key, greatest) > 0) {
                greatest = key;
                atTheEnd++;
            }
        }

        synchronized boolean isRising() {
            return writes > 0 && atTheEnd * 100 >= writes * RISING_PERCENT;
        }
    }

    private final Snapshots snapshots;

    private final BackgroundScheduler background;
    private final PlacementRefresher refresher;
    private final ConfigLink config;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final Clock clock;
    private final Limits limits;
    /** Limits the keys and counters in {@link #written}. */
    private static final long MAX_WRITTEN_BYTES = 16 << 20;

    private static final Duration SWEEP_INTERVAL = Duration.ofHours(1);

    private static final int COUNTER_BYTES = 192;

    /** A rising key is recognized by this many leading bytes. */
    private static final int RISING_PREFIX_BYTES = 1_024;

    private final AtomicLong writtenBytes = new AtomicLong();

    private final Map<ChunkId, Written> written = new ConcurrentHashMap<>();
    /** Chunks looked at, with what the check depended on. Only the splitter's thread. */
    private final NavigableMap<ChunkId, Checked> looked = new TreeMap<>(ChunkId.ORDER);
    /** Chunks to look at once more, and from when on: what was counted may not have been there yet. Only the splitter's thread. */
    private final Map<ChunkId, Long> again = new HashMap<>();

    private final Map<ChunkId, Long> late = new HashMap<>();

    /** Only the splitter's thread. */
    private final Map<ChunkId, JumboMark> jumboMarks = new HashMap<>();

    /** Collections that may have unchecked chunks. Only the splitter's thread. */
    private final NavigableSet<Namespace> changed = new TreeSet<>();

    /** Collections that an earlier primary has been splitting, until their first check. Only the splitter's thread. */
    private final Set<Namespace> inherited = new HashSet<>();

    /** Only the splitter's thread. */
    private final Map<Namespace, Compared> compared = new HashMap<>();

    private Catalog seenCatalog = Catalog.EMPTY;
    private long sweptNanos;

    private final Task task;
    private final Set<ChunkId> queue = new LinkedHashSet<>();

    public Splitter(
            Snapshots snapshots,
            BackgroundScheduler background,
            PlacementRefresher refresher,
            ConfigLink config,
            Supplier<Optional<ShardIdentity>> identity,
            Clock clock,
            Limits limits,
            TaskScope term) {
        task = term.task("splitter").interruptible().backoffUpTo(Duration.ofSeconds(15));
        this.snapshots = snapshots;

        this.background = background;
        this.refresher = refresher;
        this.config = config;
        this.identity = identity;
        this.clock = clock;
        this.limits = limits;
        sweptNanos = clock.nanos();
    }

    public void start() {
        snapshots.catalog().all(CollectionTrait.TRACKED).forEach(entry -> inherited.add(entry.namespace()));
        task.start(Trigger.poll(Duration.ofMillis(limits.lookMillis)), _ -> step());
    }

    /** A document of so many bytes was written under a key. Called by writers; cheap, never fails, never waits long. */
    public void wrote(Namespace namespace, byte[] key, int bytes) {
        Optional<RoutingReply> known = refresher.known(namespace);
        if (known.isEmpty() || known.get().table().isEmpty() || !known.get().autosplit()) {
            return;
        }
        RoutingTable table = known.get().table().get();
        Chunk chunk = table.chunkOf(key);
        ChunkId id = ChunkId.of(namespace, chunk);
        boolean top = Arrays.equals(chunk.range().max(), table.key().highest());
        if (writtenBytes.get() > MAX_WRITTEN_BYTES) {
            written.keySet()
                    .forEach(this::takeWritten); // chunks that are gone, mostly; others are checked a little later
        }
        Written counter = written.computeIfAbsent(id, _ -> {
            Written created = new Written(COUNTER_BYTES + chunk.range().min().length + (top ? RISING_PREFIX_BYTES : 0));
            writtenBytes.addAndGet(created.heapBytes);
            return created;
        });
        if (top) {
            counter.note(key.length > RISING_PREFIX_BYTES ? Arrays.copyOf(key, RISING_PREFIX_BYTES) : key);
        }
        long part = known.get().chunkBytes() / limits.part;
        long before = counter.bytes.getAndAdd(bytes);
        if (part > 0 && before / part != (before + bytes) / part) {
            enqueue(id);
        }
    }

    private @Nullable Written takeWritten(ChunkId id) {
        Written taken = written.remove(id);
        if (taken != null) {
            writtenBytes.addAndGet(-taken.heapBytes);
        }
        return taken;
    }

    private void enqueue(ChunkId id) {
        synchronized (queue) {
            queue.add(id);
        }
        task.wake();
    }

    private Optional<ChunkId> first() {
        synchronized (queue) {
            Optional<ChunkId> first = queue.stream().findFirst();
            first.ifPresent(queue::remove);
            return first;
        }
    }

    private boolean isEmpty() {
        synchronized (queue) {
            return queue.isEmpty();
        }
    }

    private Trigger step() {
        sweepWritten();
        lookAgain(again);
        lookAgain(late);
        Optional<ChunkId> next = first();
        try {
            next.ifPresentOrElse(this::look, this::findNew);
        } catch (RuntimeException e) {
            next.ifPresent(this::enqueue);
            throw e;
        }
        return isEmpty() ? Trigger.poll(Duration.ofMillis(limits.lookMillis)) : Trigger.NOW;
    }

    /** Discards the counters of chunks that were dropped or moved before their first check. */
    private void sweepWritten() {
        if (clock.nanos() - sweptNanos > SWEEP_INTERVAL.toNanos()) {
            sweptNanos = clock.nanos();
            identity.get()
                    .ifPresent(own -> written.keySet().stream()
                            .filter(id -> !isOwned(id, own.shard()))
                            .forEach(this::takeWritten));
        }
    }

    private void lookAgain(Map<ChunkId, Long> times) {
        long now = clock.nanos();
        times.entrySet().removeIf(each -> {
            boolean due = now - each.getValue() >= 0;
            if (due) {
                enqueue(each.getKey());
            }
            return due;
        });
    }

    /** Chunks that came, or that were made from others, since the last look. */
    private void findNew() {
        Optional<ShardId> shard = identity.get().map(ShardIdentity::shard);
        if (shard.isEmpty()) {
            return;
        }
        Catalog catalog = snapshots.catalog();
        Stream.concat(catalog.notIn(seenCatalog).stream(), seenCatalog.notIn(catalog).stream())
                .filter(entry -> entry.ownership().isPresent())
                .forEach(entry -> changed.add(entry.namespace()));
        seenCatalog = catalog;
        refresher.drainChanged(changed);
        for (Namespace namespace : List.copyOf(changed)) {
            long began = clock.nanos();
            boolean isInherited = inherited.contains(namespace);
            Optional<RoutingReply> known = catalog.find(namespace)
                    .filter(_ -> !ReshardPlan.isCopy(namespace)) // The config servers do not track a copy.
                    .flatMap(CollectionEntry::ownership)
                    .map(_ -> refresher
                            .known(namespace)
                            .filter(found -> found.table().isPresent())
                            .orElseGet(() -> refresher.refresh(namespace, operation())))
                    .filter(found -> found.table().isPresent());
            if (known.isPresent()) {
                compare(namespace, known.get(), shard.get(), isInherited);
            } else {
                compared.remove(namespace);
                forgetUnowned(namespace, ALL_KEYS, shard.get());
            }
            changed.remove(namespace);
            if (inherited.remove(namespace)) {
                background.pace(began, walking());
            }
        }
    }

    /** Queues the chunks that need a check. After a split or a migration it visits only the changed ones. */
    private void compare(Namespace namespace, RoutingReply known, ShardId shard, boolean isInherited) {
        RoutingTable table = known.table().orElseThrow();
        Compared now = Compared.of(known);
        Compared before = compared.get(namespace);
        if (before != null && before.precedes(now)) {
            List<Chunk> chunks = table.changedSince(before.version.asLong());
            chunks.forEach(chunk -> forgetUnowned(namespace, chunk.range(), shard));
            enqueueUnchecked(
                    known, chunks.stream().filter(chunk -> chunk.owner().equals(shard)), isInherited);
        } else {
            forgetUnowned(namespace, ALL_KEYS, shard);
            enqueueUnchecked(known, table.ownedBy(shard), isInherited);
        }
        compared.put(namespace, now);
    }

    private void forgetUnowned(Namespace namespace, KeyRange range, ShardId shard) {
        ChunkId end = new ChunkId(namespace, ByteBuffer.wrap(range.max()));
        for (ChunkId id = looked.ceilingKey(new ChunkId(namespace, ByteBuffer.wrap(range.min())));
                id != null && ChunkId.ORDER.compare(id, end) < 0;
                id = looked.higherKey(id)) {
            if (!isOwned(id, shard)) {
                looked.remove(id);
                jumboMarks.remove(id);
                var _ = takeWritten(id);
            }
        }
    }

    /** False once a chunk has been merged, migrated or dropped. */
    private boolean isOwned(ChunkId id, ShardId shard) {
        return snapshots
                .catalog()
                .find(id.namespace)
                .flatMap(_ -> refresher.known(id.namespace))
                .flatMap(RoutingReply::table)
                .filter(table -> new KeyRange(table.key().lowest(), table.key().highest()).contains(id.min.array()))
                .map(table -> table.chunkOf(id.min.array()))
                .filter(chunk -> chunk.owner().equals(shard)
                        && ChunkId.of(id.namespace, chunk).equals(id))
                .isPresent();
    }

    private void enqueueUnchecked(RoutingReply known, Stream<Chunk> owned, boolean isInherited) {
        RoutingTable table = known.table().orElseThrow();
        Namespace namespace = table.namespace();
        List<Chunk> unchecked = owned.filter(
                        chunk -> !Checked.of(known, chunk).equals(looked.get(ChunkId.of(namespace, chunk))))
                .toList();
        if (!unchecked.isEmpty() && known.autosplit()) {
            loadJumboMarks(table, unchecked);
        }
        for (Chunk chunk : unchecked) {
            ChunkId id = ChunkId.of(namespace, chunk);
            if (isInherited && !jumboMarks.containsKey(id) && seemsToFit(known, chunk)) {
                looked.put(id, Checked.of(known, chunk));
            } else {
                enqueue(id);
            }
        }
    }

    /** Learns the flags that another shard or an earlier primary set, so that a check can clear them. */
    private void loadJumboMarks(RoutingTable table, List<Chunk> chunks) {
        BsonDocument command =
                new FindChunksRequest(table.namespace(), Set.of()).toDocument().toBsonDocument();
        Map<Long, BsonDocument> minByVersion = new HashMap<>();
        for (BsonValue each :
                config.call(command, Deadline.in(clock, CALL_MILLIS)).getArray("chunks")) {
            BsonDocument flagged = each.asDocument();
            minByVersion.put(flagged.getTimestamp("lastmod").getValue(), flagged.getDocument("min"));
        }
        for (Chunk chunk : chunks) {
            BsonDocument min = minByVersion.get(chunk.version());
            if (min != null) {
                jumboMarks.putIfAbsent(
                        ChunkId.of(table.namespace(), chunk), new JumboMark(table.generation(), min, new AtomicLong()));
            }
        }
    }

    /** Estimates without a scan. If it is wrong, the split waits until writes make the next check due. */
    private boolean seemsToFit(RoutingReply known, Chunk chunk) {
        RoutingTable table = known.table().orElseThrow();
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.find(table.namespace())
                    .filter(entry -> snapshot.totals(entry).documents() >= MIN_ESTIMATED_DOCUMENTS)
                    .flatMap(entry -> snapshot.stored(entry).byShardKey(table.key()))
                    .filter(index -> index.estimateBytes(chunk.range()).orElse(Long.MAX_VALUE) < known.chunkBytes())
                    .isPresent();
        }
    }

    /** A scan in shard key order reads whole documents, so a written or received chunk is estimated first. */
    private boolean needsScan(RoutingReply known, Chunk chunk, ChunkId id) {
        return known.chunkBytes() < MIN_ESTIMATED_CHUNK_BYTES
                || jumboMarks.containsKey(id)
                || !seemsToFit(known, chunk);
    }

    /** A jumbo chunk with one key cannot be split. It can only shrink, so the interval between its scans doubles. */
    private boolean skipsJumbo(RoutingReply known, Chunk chunk, ChunkId id) {
        JumboMark mark = jumboMarks.get(id);
        if (mark == null
                || !Checked.of(known, chunk).equals(looked.get(id))
                || Long.bitCount(mark.checks.incrementAndGet()) == 1) {
            return false;
        }
        ShardKey key = known.table().orElseThrow().key();
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.find(id.namespace)
                    .filter(entry -> snapshot.totals(entry).bytes() >= known.chunkBytes())
                    .flatMap(entry -> snapshot.stored(entry).byShardKey(key))
                    .filter(index -> index.hasOneKey(chunk.range()))
                    .isPresent();
        }
    }

    /** Runs at each entry of a scan, and yields to clients. */
    private final class ScanPacer implements Runnable {
        private final Operation operation = walking();
        private long began = clock.nanos();
        private long entries;

        @Override
        public void run() {
            operation.checkAlive();
            if (++entries % ENTRIES_PER_STEP == 0) {
                background.pace(began, operation);
                began = clock.nanos();
            }
        }
    }

    private Operation operation() {
        return task.operation().task("autoSplit", Deadline.in(clock, CALL_MILLIS));
    }

    /** As long as it takes: a collection may have been large before it was sharded. Closing interrupts it. */
    private Operation walking() {
        return task.operation().task("autoSplit", Deadline.never(clock));
    }

    private void look(ChunkId id) {
        Optional<RoutingReply> known = refresher.known(id.namespace);
        Optional<RoutingTable> table = known.flatMap(RoutingReply::table);
        Optional<ShardId> shard = identity.get().map(ShardIdentity::shard);
        if (table.isEmpty() || shard.isEmpty()) {
            return;
        }
        Chunk chunk = table.get().chunkOf(id.min.array());
        Written writes = takeWritten(id);
        if (!chunk.owner().equals(shard.get())
                || !ChunkId.of(id.namespace, chunk).equals(id)) {
            return;
        }
        if (known.get().autosplit() && !skipsJumbo(known.get(), chunk, id) && needsScan(known.get(), chunk, id)) {
            long chunkBytes = known.get().chunkBytes();
            long bytes = split(table.get(), chunk, chunkBytes, writes != null && writes.isRising());
            if (bytes < chunkBytes) {
                clearJumbo(table.get(), id);
            }
            // Writers tell of documents before they are there: the last ones of a burst are seen by the next look.
            if (bytes < chunkBytes && writes != null && bytes + writes.bytes.get() + IN_FLIGHT_BYTES >= chunkBytes) {
                long delay = TimeUnit.MILLISECONDS.toNanos(limits.lookMillis);
                again.put(id, clock.nanos() + delay);
                late.put(id, clock.nanos() + LATE_RECHECK_FACTOR * delay);
            }
        }
        looked.put(id, Checked.of(known.get(), chunk));
    }

    /** Splits a chunk that is too large. Otherwise returns an upper bound of its size below {@code chunkBytes}. */
    private long split(RoutingTable table, Chunk chunk, long chunkBytes, boolean rising) {
        SplitPoints found;
        try (Snapshot snapshot = snapshots.open()) {
            Optional<CollectionEntry> entry = snapshot.find(table.namespace());
            if (entry.isEmpty()) {
                return 0;
            }
            long all = snapshot.totals(entry.get()).bytes();
            if (all < chunkBytes) {
                return all;
            }
            found = SplitPoints.ofChunk(snapshot, entry.get(), table.key(), chunk.range(), chunkBytes, new ScanPacer());
        }
        if (!found.truncated() && found.bytes() < chunkBytes) {
            return found.bytes();
        }
        if (found.points().isEmpty()) {
            found.last().ifPresent(inside -> markJumbo(table, chunk, inside));
            return found.bytes();
        }
        List<BsonDocument> points = new ArrayList<>(found.points());
        boolean top = rising
                && !found.truncated()
                && Arrays.equals(chunk.range().max(), table.key().highest());
        if (top
                && found.beforeLast().isPresent()
                && isAbove(table.key(), found.beforeLast().get(), points.getLast())) {
            // The top of a rising key is cut off right below its last document, so that moving it costs nothing.
            points.add(found.beforeLast().get());
        }
        // The balancer takes a part for one of average size until it is marked.
        commit(table, chunk, points, chunkBytes)
                .ifPresent(after -> found.jumboKeys()
                        .forEach(key -> markJumbo(
                                after, after.chunkOf(after.key().bounds().encode(key)), key)));
        if (found.truncated()) {
            enqueue(new ChunkId(
                    table.namespace(), ByteBuffer.wrap(table.key().bounds().encode(points.getLast()))));
        }
        if (top) {
            moveTop(table, points.getLast());
        }
        return Math.max(chunkBytes, found.bytes());
    }

    private static boolean isAbove(ShardKey key, BsonDocument one, BsonDocument other) {
        return Arrays.compareUnsigned(key.bounds().encode(one), key.bounds().encode(other)) > 0;
    }

    /** Returns the routing table after the split. */
    private Optional<RoutingTable> commit(RoutingTable table, Chunk split, List<BsonDocument> points, long chunkBytes) {
        BsonDocument command = new CommitSplitRequest(table.namespace(), table.highest(), points).toBson();
        BsonDocument ignored = config.call(command, Deadline.in(clock, CALL_MILLIS));
        RoutingReply now = refresher.refresh(table.namespace(), operation());
        // What came out is known to be small or jumbo: only what is written to it from now on counts.
        now.table().ifPresent(after -> {
            for (Chunk part : after.changedSince(table.highest().asLong())) {
                if (split.range().covers(part.range())) {
                    looked.put(
                            ChunkId.of(table.namespace(), part),
                            new Checked(
                                    table.generation(),
                                    ByteBuffer.wrap(part.range().max()),
                                    chunkBytes,
                                    true));
                }
            }
        });
        LogEvent.log(
                LOG.atInfo(),
                20_000_062,
                "Split a chunk of {namespace} into {count} chunks",
                table.namespace(),
                points.size() + 1);
        return now.table().filter(after -> after.generation().equals(table.generation()));
    }

    private void markJumbo(RoutingTable table, Chunk chunk, BsonDocument inside) {
        var _ = config.call(
                new MarkJumboRequest(table.namespace(), inside, true).toBson(), Deadline.in(clock, CALL_MILLIS));
        jumboMarks.compute(
                ChunkId.of(table.namespace(), chunk),
                (_, old) -> new JumboMark(table.generation(), inside, old == null ? new AtomicLong() : old.checks));
    }

    /** Lets the balancer move a chunk that fits again, because it shrank or the chunk size grew. */
    private void clearJumbo(RoutingTable table, ChunkId id) {
        JumboMark mark = jumboMarks.get(id);
        if (mark != null
                && mark.generation.equals(table.generation())
                && id.equals(ChunkId.of(
                        id.namespace, table.chunkOf(table.key().bounds().encode(mark.key))))) {
            BsonDocument ignored = config.call(
                    new MarkJumboRequest(id.namespace, mark.key, false).toBson(), Deadline.in(clock, CALL_MILLIS));
        }
        jumboMarks.remove(id);
    }

    private void moveTop(RoutingTable table, BsonDocument min) {
        BsonDocument max = new BsonDocument();
        table.key().fields().forEach(field -> max.put(field, new BsonMaxKey()));
        try {
            BsonDocument ignored = config.call(
                    new MoveTopChunkRequest(table.namespace(), min, max).toBson(), Deadline.in(clock, CALL_MILLIS));
        } catch (CommandException e) {
            LOG.debug("the top chunk of {} stays: {}", table.namespace(), e.getMessage());
        }
    }

    /** The range of a chunk as users name it, and where it can be split: {@code _shardsvrSplitPoints}. */
    Optional<BsonDocument> median(Namespace namespace, ShardKey key, KeyRange range, Operation operation) {
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.find(namespace)
                    .flatMap(entry -> SplitPoints.median(snapshot, entry, key, range, operation));
        }
    }
}
