package io.ostraka.sharding.config.shards;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.protocol.MembershipRequests.CheckOwnershipRequest;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Finds out whether a recovered shard or config server has missed a placement change. */
@NullMarked
public final class RejoinCheck {
    /** The field of a failed check that lists all collections whose ranges differ. */
    public static final String NAMESPACES = "namespaces";

    /** The members are tried in order, and a silent one takes this long. */
    private static final long TIMEOUT_PER_MEMBER_MILLIS = 5_000;

    private RejoinCheck() {}

    /** Throws IllegalOperation if a shard is ahead of or behind the catalog, or cannot be asked. */
    public static void run(ClusterCatalog catalog, ClusterClient client, Operation operation) {
        for (ShardRow shard : catalog.shards()) {
            if (!shard.id().equals(ShardId.CONFIG)) {
                BsonDocument state = state(shard, client, operation);
                List<String> newer = newerOnShard(catalog, state);
                if (!newer.isEmpty()) {
                    throw ErrorCode.ILLEGAL_OPERATION.because(
                            "Cannot rejoin: shard '%s' has a newer placement of %s than this config server, so documents would become unreachable. Recover from a more recent member; see docs/runbooks/rejoin.md.",
                            shard.id(), newer.getFirst());
                }
                checkShard(catalog, shard.id(), state);
            }
        }
    }

    /** Returns the command with which a shard's survivor checks itself before a forced reconfiguration. */
    public static Command<?> command(ClusterCatalog catalog) {
        return CommandSpec.internal(
                        CheckOwnershipRequest.NAME, CommandRequirements.Kind.CONTROL, CheckOwnershipRequest::parse)
                .handle((request, _) -> {
                    checkShard(catalog, request.shard(), request.toBson());
                    return new BsonDocument();
                });
    }

    /** Throws IllegalOperation if a {@code shardingState} reply shows other owned ranges than the catalog. */
    static void checkShard(ClusterCatalog catalog, ShardId shard, BsonDocument state) {
        if (!(state.get("ownedRanges") instanceof BsonDocument checksums)) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot rejoin: shard '%s' does not report the ranges that it owns. Start it on its data; see docs/runbooks/rejoin.md.",
                    shard);
        }
        List<String> missed = otherRanges(catalog, shard, checksums);
        if (!missed.isEmpty()) {
            throw ErrorCode.ILLEGAL_OPERATION
                    .because(
                            "Cannot use shard '%s': its member missed a migration or other placement change of %s, so documents may be lost. Recover from a more recent member, or see docs/runbooks/rejoin.md.",
                            shard, missed.getFirst())
                    .with(new BsonDocument(
                            NAMESPACES,
                            new BsonArray(missed.stream().map(BsonString::new).toList())));
        }
    }

    /** Returns the collections on which the catalog and a shard's internal reply to {@code shardingState} disagree. */
    public static Set<String> mismatches(ClusterCatalog catalog, ShardId shard, BsonDocument state) {
        Set<String> namespaces = new TreeSet<>(newerOnShard(catalog, state));
        namespaces.addAll(otherRanges(catalog, shard, state.getDocument("ownedRanges")));
        return namespaces;
    }

    private static List<String> newerOnShard(ClusterCatalog catalog, BsonDocument state) {
        List<String> namespaces = new ArrayList<>();
        state.getDocument("versions", new BsonDocument()).forEach((namespace, version) -> {
            if (catalog.table(Namespace.parse(namespace))
                    .filter(table -> covers(table, version.asDocument()))
                    .isEmpty()) {
                namespaces.add(namespace);
            }
        });
        return namespaces;
    }

    private static List<String> otherRanges(ClusterCatalog catalog, ShardId shard, BsonDocument checksums) {
        List<String> namespaces = new ArrayList<>();
        BsonInt64 none = new BsonInt64(KeyRanges.NONE.checksum());
        for (CollectionRow collection : catalog.collections(Optional.empty())) {
            if (checksums.get(collection.uuid().toString(), none) instanceof BsonInt64 reported
                    && catalog.table(collection.namespace())
                            .filter(table -> table.rangesOf(shard).checksum() != reported.getValue())
                            .isPresent()) {
                namespaces.add(collection.namespace().toString());
            }
        }
        return namespaces;
    }

    private static boolean covers(RoutingTable table, BsonDocument version) {
        int order = version.getTimestamp("timestamp")
                .compareTo(table.head().generation().timestamp());
        return order < 0
                || (order == 0
                        && version.getTimestamp("placementVersion").getTime()
                                <= table.highest().major());
    }

    private static BsonDocument state(ShardRow shard, ClusterClient client, Operation operation) {
        try {
            return new ReplicaSetClient(client, shard.connectionString())
                    .run(
                            "admin",
                            new RawBuilder().put("shardingState", 1).build(),
                            Map.of(),
                            true,
                            Operation.ofProcess(
                                    "shardingState",
                                    "admin",
                                    operation
                                            .deadline()
                                            .atMost(TIMEOUT_PER_MEMBER_MILLIS
                                                    * shard.hosts().size())))
                    .toBson();
        } catch (CommandException e) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot compare this config server's metadata with shard '%s': %s. Start the shard. If it has moved, see docs/runbooks/rejoin.md.",
                    shard.id(), String.valueOf(e.getMessage()));
        }
    }
}
