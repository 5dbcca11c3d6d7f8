package io.ostraka.router.write;

import io.ostraka.command.transaction.GlobalIndexRequests.ExpireRequest;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanPosition;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanRequest;
import io.ostraka.command.transaction.GlobalIndexWorker;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Runs the transactions of global index builds and TTL deletions inside a config server. Thread-safe. */
@NullMarked
public final class RoutedIndexWorker implements GlobalIndexWorker {
    private final ClusterServices services;

    public RoutedIndexWorker(ClusterServices services) {
        this.services = services;
    }

    @Override
    public ScanPosition index(ScanRequest batch, ShardId shard, Operation operation) {
        Routing routing = services.cache().latest(batch.namespace(), operation);
        return new CrossShardStatement(services, batch.namespace())
                .runInTransaction(
                        ShardRequest.order(
                                shard,
                                routing.addVersions(batch.toBuilder(), shard).build()),
                        operation)
                .map(reply -> ScanPosition.parse(reply.toBson()))
                .orElse(batch.position());
    }

    @Override
    public long expire(ExpireRequest request, Operation operation) {
        Namespace namespace = request.namespace();
        Routing routing = services.cache().latest(namespace, operation);
        BatchResult result = new BatchResult(false);
        if (routing.isSharded() && routing.shards().contains(request.shard())) {
            RawDocument statement = new RawBuilder()
                    .put("q", request.filter())
                    .put("limit", 0)
                    .put("collation", request.collation())
                    .build();
            Operation delete = operation.part(
                    "delete",
                    new RawBuilder().put("delete", namespace.collection()).build(),
                    Operation.Options.of(namespace.database()));
            var _ = new IndexedMultiWrite(services, routing, "deletes", statement, delete, result::add)
                    .run(Set.of(request.shard()));
        }
        return result.toReply().get("n").asNumber().longValue();
    }

    @Override
    public void close() {
        services.threads().close();
    }
}
