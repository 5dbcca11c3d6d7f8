package io.ostraka.router.write;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.write.InsertTransaction.Inserted;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Inserts an ordered batch that alternates between shards with one request per shard. The requests form a transaction,
 * so documents after a failing one are never visible. One thread, one command.
 */
@NullMarked
final class OrderedInserts {
    /** With fewer runs of documents for one shard, sending them in turn is cheaper than two-phase commit. */
    private static final int MIN_RUNS = 6;

    private static final int MAX_DOCUMENTS = 5_000;
    private static final int MAX_BYTES = 4 << 20;

    private final ClusterServices services;
    private final IntFunction<Route> routes;
    private final Operation operation;
    /** Documents before this index are left to the caller. */
    private int resumeAt;

    private int skipAfterConflict = MIN_RUNS;

    OrderedInserts(ClusterServices services, IntFunction<Route> routes, Operation operation) {
        this.services = services;
        this.routes = routes;
        this.operation = operation;
    }

    /**
     * Inserts a prefix of the documents in an index range.
     *
     * @return empty if the caller must send the next document itself, which also reports any error
     * @throws CommandException if the outcome is unknown
     */
    Optional<Inserted> insert(int from, int to, Routing routing) {
        int end = Math.min(to, from + MAX_DOCUMENTS);
        while (from >= resumeAt && end - from >= MIN_RUNS) {
            List<ShardBatch> batches = split(from, end);
            if (batches.isEmpty()) {
                return Optional.empty();
            }
            InsertTransaction transaction = new InsertTransaction(services, routing, batches, operation);
            Optional<Inserted> inserted = transaction.run();
            if (inserted.isPresent()) {
                skipAfterConflict = MIN_RUNS;
                return inserted;
            }
            end = transaction.failedAt();
        }
        if (from >= resumeAt) {
            resumeAt = from + skipAfterConflict;
            skipAfterConflict = Math.min(MAX_DOCUMENTS, 2 * skipAfterConflict);
        }
        return Optional.empty();
    }

    /** Returns one batch per shard, or none if a transaction would not be faster. */
    private List<ShardBatch> split(int from, int end) {
        Map<ShardId, ShardBatch> batches = new LinkedHashMap<>();
        ShardId previous = null;
        int runs = 0;
        long bytes = 0;
        int index = from;
        while (index < end
                && bytes < MAX_BYTES
                && routes.apply(index) instanceof Route.One one
                && batches.computeIfAbsent(one.shard(), ShardBatch::new).add(index, one.statement())) {
            runs += one.shard().equals(previous) ? 0 : 1;
            previous = one.shard();
            bytes += one.statement().size();
            index++;
            // A long first run is efficient by itself, and must not be routed twice.
            if (runs == 1 && index - from > 100) {
                break;
            }
        }
        if (runs < MIN_RUNS) {
            resumeAt = index;
            return List.of();
        }
        return List.copyOf(batches.values());
    }
}
