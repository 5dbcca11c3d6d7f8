package io.ostraka.router.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.transaction.InternalTransaction;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;

/** Inserts documents together with their global index entries, many per transaction. One thread, one command. */
@NullMarked
final class IndexedInserts {
    private static final int MAX_DOCUMENTS = 1_000;
    private static final int MAX_BYTES = 4 << 20;

    private final ClusterServices services;
    private final IntFunction<Route> routes;
    private final Operation operation;
    /** Shrinks after a failure and grows after a success. */
    private int window = MAX_DOCUMENTS;

    IndexedInserts(ClusterServices services, IntFunction<Route> routes, Operation operation) {
        this.services = services;
        this.routes = routes;
        this.operation = operation;
    }

    /** Has the contract of {@link OrderedInserts#insert}. */
    Optional<OrderedInserts.Inserted> insert(int from, int to, Routing routing) {
        while (window > 0) {
            Map<ShardId, ShardBatch> batches = new LinkedHashMap<>();
            int end = from;
            long bytes = 0;
            while (end < Math.min(to, from + window)
                    && bytes < MAX_BYTES
                    && routes.apply(end) instanceof Route.One one) {
                var _ = batches.computeIfAbsent(one.shard(), ShardBatch::new).add(end++, one.statement());
                bytes += one.statement().size();
            }
            if (batches.isEmpty()) {
                return Optional.empty();
            }
            try (InternalTransaction transaction =
                    services.gather().transactions().startInternal(operation)) {
                int failed = send(List.copyOf(batches.values()), routing, transaction.operation());
                Optional<RawDocument> reply = failed >= end ? transaction.commit() : Optional.empty();
                if (reply.isPresent()) {
                    window = Math.min(MAX_DOCUMENTS, 2 * window);
                    return Optional.of(new OrderedInserts.Inserted(end - from, batches.keySet(), reply.get()));
                }
                window = failed >= end ? 0 : failed - from;
            }
        }
        window = 1;
        return Optional.empty();
    }

    /** Returns the index of the first document that failed, or {@link Integer#MAX_VALUE}. */
    private int send(List<ShardBatch> batches, Routing routing, Operation transaction) {
        List<ShardAnswer> answers = services.gather()
                .ask(
                        routing.namespace().database(),
                        batches.stream()
                                .map(batch -> batch.request("documents", routing, operation))
                                .toList(),
                        transaction);
        int failed = OrderedInserts.firstFailure(batches, answers);
        if (failed != Integer.MAX_VALUE) {
            return failed;
        }
        EntryWriter entries = new EntryWriter(services, routing.namespace(), transaction);
        for (int i = 0; i < batches.size(); i++) {
            entries.add(answers.get(i).replyOrThrow(), batches.get(i).indexes()::get);
        }
        try {
            return entries.apply().map(EntryWriter.Duplicate::statement).orElse(failed);
        } catch (CommandException reportedAlone) {
            return batches.getFirst().indexes().getFirst();
        }
    }
}
