package io.ostraka.sharding.config.balancer;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.ShardSizes;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.ChunkRequests.ChunkSizesRequest;
import io.ostraka.sharding.protocol.MigrationReplies.ChunkSizesReply;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges the chunks of a ranged shard key that have been emptied: those that were split off for their size, and in a collection
 * with a TTL index all below the first chunk with data. A rising key spreads neighbors over all shards, so each empty chunk
 * first migrates to the owner of its predecessor. The balancer runs one step in each round. Not thread-safe.
 */
@NullMarked
public final class ExpiredChunkMerger {
    private static final Logger LOG = LoggerFactory.getLogger(ExpiredChunkMerger.class);

    /** The chunks of one step, during which the balancer starts no other migration. */
    private static final int WINDOW = 16;

    private static final long SHARD_TIMEOUT_MILLIS = 10_000;

    /** A collection, and a key of the empty chunk at which its next step starts. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Position(Namespace namespace, Generation generation, byte[] key, boolean onlyFilled) {}

    private final ConfigServices services;
    private final Zones zones;
    private final AutoMerger merger;
    private final ChunkMigrations migrations;
    private final Supplier<Balancer.Limits> limits;
    private final Operation term;
    private final MergeTimer timer;
    private final Deque<Position> pending = new ArrayDeque<>();
    /** The collections whose filled chunks this pass has yet to measure. */
    private final Deque<Namespace> unsurveyed = new ArrayDeque<>();

    /** The expiring collections that had data since the previous pass. Any other may have been split in advance. */
    private final Set<Generation> used = new HashSet<>();

    /** {@code term} is killed when this primary steps down. */
    public ExpiredChunkMerger(
            ConfigServices services,
            Zones zones,
            AutoMerger merger,
            ChunkMigrations migrations,
            Supplier<Balancer.Limits> limits,
            Operation term) {
        this.services = services;
        this.zones = zones;
        this.merger = merger;
        this.migrations = migrations;
        this.limits = limits;
        this.term = term;
        timer = new MergeTimer(services.clock(), limits);
    }

    /** Merges a few chunks of one collection, and returns whether more steps are pending. */
    boolean step(ShardSizes.Survey survey, Set<ShardId> unavailable) {
        for (DataSizesReply reply : survey.replies().values()) {
            reply.expiring().stream()
                    .filter(name -> reply.bytes().getOrDefault(name, 0L) > 0)
                    .forEach(name -> services.catalog()
                            .collection(Namespace.parse(name))
                            .ifPresent(row -> used.add(row.generation())));
        }
        if (pending.isEmpty() && unsurveyed.isEmpty() && timer.restartIfDue()) {
            services.catalog().collections(Optional.empty()).stream()
                    .filter(row -> isEligible(row, survey))
                    .forEach(row -> {
                        if (used.contains(row.generation())) {
                            pending.add(new Position(
                                    row.namespace(), row.generation(), row.key().lowest(), false));
                        }
                        unsurveyed.add(row.namespace());
                    });
            used.clear();
        }
        while (pending.isEmpty() && !unsurveyed.isEmpty()) {
            Namespace namespace = unsurveyed.removeFirst();
            attempt(namespace, survey, row -> findEmptiedRuns(row, unavailable));
        }
        Position position = pending.pollFirst();
        if (position != null) {
            attempt(position.namespace(), survey, row -> {
                if (row.generation().equals(position.generation())) {
                    new Step(row, survey, unavailable, position.onlyFilled())
                            .run(position.key())
                            .ifPresent(key -> pending.addLast(
                                    new Position(row.namespace(), row.generation(), key, position.onlyFilled())));
                }
            });
        }
        return !pending.isEmpty() || !unsurveyed.isEmpty();
    }

    private void attempt(Namespace namespace, ShardSizes.Survey survey, Consumer<CollectionRow> work) {
        try {
            services.catalog()
                    .collection(namespace)
                    .filter(row -> isEligible(row, survey))
                    .ifPresent(work);
        } catch (CommandException e) {
            term.checkNotCanceled();
            LogEvent.log(
                    LOG.atInfo(),
                    20_001_400,
                    "The empty chunks of {namespace} will be merged later: {reason}",
                    namespace,
                    e.getMessage());
        }
    }

    /** Queues the start of each run of two or more chunks that were filled and are empty. */
    private void findEmptiedRuns(CollectionRow row, Set<ShardId> unavailable) {
        List<ChunkRow> filled = services.catalog().chunks(row.namespace()).stream()
                .filter(chunk -> chunk.wasFilled() && !unavailable.contains(chunk.shard()))
                .toList();
        List<Long> bytes = merger.bytes(row, filled, true);
        IntPredicate joinsPrevious = i -> i > 0
                && bytes.get(i - 1) == 0
                && bytes.get(i) == 0
                && Arrays.equals(
                        filled.get(i - 1).range().max(), filled.get(i).range().min());
        for (int i = 1; i < filled.size(); i++) {
            if (joinsPrevious.test(i) && !joinsPrevious.test(i - 1)) {
                pending.add(new Position(
                        row.namespace(),
                        row.generation(),
                        filled.get(i - 1).range().min(),
                        true));
            }
        }
    }

    private boolean isEligible(CollectionRow row, ShardSizes.Survey survey) {
        String name = row.namespace().toString();
        Collection<DataSizesReply> replies = survey.replies().values();
        return !row.key().hasHashed()
                && !row.isUnsplittable()
                && replies.stream().noneMatch(reply -> reply.withoutKeyIndex().contains(name))
                && isEnabled(row);
    }

    private boolean isEnabled(CollectionRow row) {
        return row.mayMerge()
                && row.mayBalance()
                && services.settings().automerge()
                && services.settings().balancerOn()
                && !services.locks().isBlocked(LockRequest.migrations(List.of(row.namespace())));
    }

    private final class Step {
        private final CollectionRow row;
        private final ShardSizes.Survey survey;
        private final Set<ShardId> unavailable;
        private final List<Zone> ranges;
        private final boolean onlyFilled;

        Step(CollectionRow row, ShardSizes.Survey survey, Set<ShardId> unavailable, boolean onlyFilled) {
            this.onlyFilled = onlyFilled;
            this.row = row;
            this.survey = survey;
            this.unavailable = unavailable;
            ranges = zones.of(row);
        }

        /** Returns the key at which to continue, or empty at the first chunk that has data or cannot be measured. */
        Optional<byte[]> run(byte[] from) {
            List<ChunkRow> window = window(from);
            List<Long> bytes = merger.bytes(row, window, true);
            int empty = (int) bytes.stream().takeWhile(size -> size == 0).count();
            if (empty < 2) {
                return Optional.empty();
            }
            ChunkRow merged = window.getFirst();
            for (ChunkRow next : window.subList(1, empty)) {
                if (!isUnchanged(merged, next)) {
                    return Optional.empty();
                }
                if (!canJoin(merged, next)) {
                    merged = next;
                } else if (next.shard().equals(merged.shard()) || migrate(next, merged.shard())) {
                    merged = services.splits().merge(row.namespace(), merged.min(), next.max());
                } else {
                    return Optional.empty();
                }
            }
            return empty == WINDOW ? Optional.of(merged.range().min()) : Optional.empty();
        }

        private List<ChunkRow> window(byte[] from) {
            List<ChunkRow> window = new ArrayList<>();
            for (byte[] key = from;
                    window.size() < WINDOW && !Arrays.equals(key, row.key().highest());
                    key = window.getLast().range().max()) {
                ChunkRow chunk = services.catalog().chunk(row.namespace(), key).orElse(null);
                if (chunk == null || unavailable.contains(chunk.shard()) || (onlyFilled && !chunk.wasFilled())) {
                    break;
                }
                window.add(chunk);
            }
            return window;
        }

        /** Users can change the chunks or the settings while an earlier chunk of the window migrates. */
        private boolean isUnchanged(ChunkRow low, ChunkRow high) {
            return services.catalog()
                            .collection(row.namespace())
                            .filter(now -> now.generation().equals(row.generation()) && isEnabled(now))
                            .isPresent()
                    && Stream.of(low, high)
                            .allMatch(chunk -> services.catalog()
                                    .chunk(row.namespace(), chunk.range().min())
                                    .filter(now -> now.range().equals(chunk.range())
                                            && now.shard().equals(chunk.shard()))
                                    .isPresent());
        }

        private boolean canJoin(ChunkRow low, ChunkRow high) {
            KeyRange both = new KeyRange(low.range().min(), high.range().max());
            List<Zone> touched =
                    ranges.stream().filter(zone -> zone.range().overlaps(both)).toList();
            return isSettled(low)
                    && isSettled(high)
                    && touched.stream().allMatch(zone -> zone.range().covers(both))
                    && (low.shard().equals(high.shard()) || canReceive(low.shard(), high, touched));
        }

        private boolean isSettled(ChunkRow chunk) {
            return Integer.toUnsignedLong(chunk.since().getTime())
                    <= (services.clock().wallMillis() - limits.get().settled().toMillis()) / 1_000;
        }

        /** A recipient deletes its orphans in the range first, which would shorten the collection's snapshot history. */
        private boolean canReceive(ShardId recipient, ChunkRow chunk, List<Zone> chunkZones) {
            ShardRow shard = services.catalog().shard(recipient);
            DataSizesReply sizes = survey.replies().get(recipient);

            if (shard.draining()
                    || !shard.mayHold(chunkZones.stream().map(Zone::name).toList())
                    || sizes == null
                    || sizes.fsyncLocked()) {
                return false;
            }
            BsonDocument range = new BsonDocument("min", chunk.min()).append("max", chunk.max());
            ChunkSizesRequest request = new ChunkSizesRequest(row.namespace(), List.of(range), true, true);
            return !ChunkSizesReply.parse(services.shards()
                            .call(recipient, request.toBson(), Deadline.in(services.clock(), SHARD_TIMEOUT_MILLIS)))
                    .hasRangeDeletions();
        }

        private boolean migrate(ChunkRow chunk, ShardId recipient) {
            return migrations
                    .sizes()
                    .awaitWhileAvailable(deadline -> migrations.move(
                            row.namespace(),
                            chunk.min(),
                            chunk.max(),
                            recipient,
                            false,
                            term.task("mergeExpiredChunks", deadline)));
        }
    }
}
