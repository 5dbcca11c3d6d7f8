package io.ostraka.router.cluster;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.BackupSpecs;
import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Forwards backup commands to the primary of one shard, so that a backup needs only a router's address and users. */
@NullMarked
final class BackupOnCluster {
    private final ClusterServices services;

    BackupOnCluster(ClusterServices services) {
        this.services = services;
    }

    List<Command<?>> all() {
        return List.of(
                BackupSpecs.TOPOLOGY.withParser(_ -> 1).handle((_, operation) -> topology(operation)),
                BackupSpecs.LEASE.handleRaw(this::forward),
                BackupSpecs.CHECKPOINT.handleRaw(this::forward),
                BackupSpecs.READ_FILE.handleRaw(this::forward),
                BackupSpecs.READ_LOG.handleRaw(this::forward));
    }

    /** Lists the config servers first, and once even if they are also a shard. */
    private BsonDocument topology(Operation operation) {
        return new BsonDocument(
                "shards",
                new BsonArray(Stream.concat(Stream.of(ShardId.CONFIG), services.shards().all(operation).stream())
                        .distinct()
                        .map(shard -> new BsonString(shard.name()))
                        .toList()));
    }

    private RawDocument forward(Fields fields, Operation operation) {
        ShardId shard = new ShardId(fields.requiredString("shard"));
        RawDocument command =
                Forward.without(operation.request(), Set.of("shard")).build();
        return withoutStatus(services.shards().get(shard, operation).run("admin", command, Map.of(), true, operation));
    }

    /** Cuts off {@code ok} and the shard's times in place, to avoid copying file data. Nothing else refers to the reply. */
    private static RawDocument withoutStatus(RawDocument reply) {
        int end = reply.find("ok").elementOffset();
        reply.array()[end] = 0;
        Bytes.putInt(reply.array(), reply.offset(), end + 1 - reply.offset());
        return reply;
    }
}
