package io.ostraka.sharding.config.chunks;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.protocol.ChunkRequests.DataSizesRequest;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Asks all shards for their data sizes in parallel. A shard that does not reply is absent. Thread-safe. */
@NullMarked
public final class ShardSizes {
    private static final long TIMEOUT_MILLIS = 5_000;
    private static final long PROBE_TIMEOUT_MILLIS = 30_000;
    private static final long CHECK_INTERVAL_MILLIS = 10_000;

    /** Each of the {@code shards} has either a reply, or in {@code absent} the error of its request. */
    public record Survey(List<ShardRow> shards, Map<ShardId, DataSizesReply> replies, Map<ShardId, String> absent) {}

    private record Result(Optional<DataSizesReply> reply, String error) {}

    /** The latest error of an absent shard, and the background request that detects its return. */
    private record Absence(String error, CompletableFuture<Result> probe) {}

    private final ClusterCatalog catalog;
    private final ShardCaller caller;
    private final Clock clock;
    private final Executor threads;
    private final Map<ShardId, Absence> absences = new ConcurrentHashMap<>();

    public ShardSizes(ClusterCatalog catalog, ShardCaller caller, Clock clock, Executor threads) {
        this.catalog = catalog;
        this.caller = caller;
        this.clock = clock;
        this.threads = threads;
    }

    /** Asks every shard, and waits long enough for an election. */
    public Survey askAll() {
        return askAll(TIMEOUT_MILLIS);
    }

    public Survey askAll(long timeoutMillis) {
        return ask(catalog.shards(), Map.of(), timeoutMillis);
    }

    /** Skips the shards that an earlier call found absent, until they reply to a request in the background. */
    public Survey askAvailable() {
        List<ShardRow> shards = catalog.shards();
        absences.keySet().retainAll(shards.stream().map(ShardRow::id).toList());
        Map<ShardId, String> skipped = new TreeMap<>();
        new TreeMap<>(absences).forEach((shard, absence) -> {
            Result last = absence.probe().getNow(new Result(Optional.empty(), absence.error()));
            if (last.reply().isEmpty()) {
                skipped.put(shard, last.error());
            }
            if (absence.probe().isDone()) {
                absences.remove(shard, absence);
            }
        });
        Survey survey = ask(shards, skipped, TIMEOUT_MILLIS);
        survey.absent().forEach((shard, error) -> {
            if (!absences.containsKey(shard)) {
                absences.put(shard, new Absence(error, request(shard, PROBE_TIMEOUT_MILLIS)));
            }
        });
        return survey;
    }

    /**
     * Waits for an operation that continues after its deadline and that a retry joins, such as a migration. Returns false,
     * instead of waiting longer, once any shard is absent: the operation may need a lock whose holder waits for that shard.
     */
    public boolean awaitWhileAvailable(Consumer<Deadline> operation) {
        while (true) {
            Deadline deadline = Deadline.in(clock, CHECK_INTERVAL_MILLIS);
            try {
                operation.accept(deadline);
                return true;
            } catch (CommandException error) {
                if (!deadline.hasPassed() || error.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                    throw error;
                }
            }
            if (!askAvailable().absent().isEmpty()) {
                return false;
            }
        }
    }

    private Survey ask(List<ShardRow> shards, Map<ShardId, String> skipped, long timeoutMillis) {
        Map<ShardId, CompletableFuture<Result>> pending = new TreeMap<>();
        for (ShardRow shard : shards) {
            if (!skipped.containsKey(shard.id())) {
                pending.put(shard.id(), request(shard.id(), timeoutMillis));
            }
        }
        Map<ShardId, DataSizesReply> replies = new TreeMap<>();
        Map<ShardId, String> absent = new TreeMap<>(skipped);
        pending.forEach((shard, request) -> {
            Result result = request.join();
            result.reply().ifPresentOrElse(reply -> replies.put(shard, reply), () -> absent.put(shard, result.error()));
        });
        return new Survey(shards, replies, absent);
    }

    private CompletableFuture<Result> request(ShardId shard, long timeoutMillis) {
        Deadline deadline = Deadline.in(clock, timeoutMillis);
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return new Result(
                                Optional.of(DataSizesReply.parse(
                                        caller.call(shard, new DataSizesRequest().toBson(), deadline))),
                                "");
                    } catch (CommandException error) {
                        return new Result(Optional.empty(), String.valueOf(error.getMessage()));
                    }
                },
                threads);
    }
}
