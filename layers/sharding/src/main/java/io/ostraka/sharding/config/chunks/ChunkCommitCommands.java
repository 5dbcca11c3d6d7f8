package io.ostraka.sharding.config.chunks;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.ChunkRequests.CommitSplitRequest;
import io.ostraka.sharding.protocol.ChunkRequests.MarkJumboRequest;
import io.ostraka.sharding.protocol.ChunkRequests.MoveTopChunkRequest;
import io.ostraka.sharding.protocol.MigrationReplies.DecisionReply;
import io.ostraka.sharding.protocol.MigrationRequests.CommitMoveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveDecisionRequest;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;

/**
 * Internal commands with which shards commit splits and migrations to the catalog.
 *
 * <pre>
 * { _configsvrCommitSplit: "db.coll", version: {e, t, v}, points: [bound ...] }  →  { chunks: n }
 * { _configsvrMarkJumbo: "db.coll", min: bound, jumbo: bool }                    →  { }
 * { _configsvrCommitMove: uuid, details: {} }                                    →  { decision }
 * { _configsvrSettleMove: uuid, reason: "" }                                     →  { decision }
 * { _configsvrMoveDecision: uuid }                                               →  { decision }, which may be OPEN
 * { _configsvrMoveTopChunk: "db.coll", min: bound, max: bound }                  →  { }
 * </pre>
 *
 * Commit and settle answer what is recorded ({@code COMMITTED} or {@code ABORTED}), however often they are asked.
 */
public final class ChunkCommitCommands {
    /** A chunk that writes have just filled has at most this many parts. */
    private static final int ROUTINE_PARTS = 4;

    private final ConfigServices services;
    private final Runnable wakeBalancer;
    private final ChunkMigrations moves;

    public ChunkCommitCommands(ConfigServices services, ChunkMigrations moves, Runnable wakeBalancer) {
        this.wakeBalancer = wakeBalancer;
        this.services = services;
        this.moves = moves;
    }

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(CommitSplitRequest.NAME, CommandRequirements.Kind.WRITE, CommitSplitRequest::parse)
                        .handle(this::split),
                CommandSpec.internal(MarkJumboRequest.NAME, CommandRequirements.Kind.WRITE, MarkJumboRequest::parse)
                        .handle(this::jumbo),
                CommandSpec.internal(CommitMoveRequest.NAME, CommandRequirements.Kind.CONTROL, CommitMoveRequest::parse)
                        .handle((request, _) -> decision(services.moves().commit(request.plan(), request.details()))),
                CommandSpec.internal(SettleMoveRequest.NAME, CommandRequirements.Kind.CONTROL, SettleMoveRequest::parse)
                        .handle((request, _) ->
                                decision(services.plans().abortIfOpen(request.plan(), request.reason()))),
                CommandSpec.internal(
                                MoveDecisionRequest.NAME, CommandRequirements.Kind.CONTROL, MoveDecisionRequest::parse)
                        .handle((request, _) -> decision(services.plans().decision(request.plan()))),
                CommandSpec.internal(
                                MoveTopChunkRequest.NAME, CommandRequirements.Kind.WRITE, MoveTopChunkRequest::parse)
                        .handle(this::moveTop));
    }

    private BsonDocument split(CommitSplitRequest request, Operation operation) {
        List<ChunkRow> chunks = services.splits()
                .split(request.namespace(), Optional.of(request.version().generation()), request.points());
        // Existing data could not move before this split. After a routine one, a round would compete with the top
        // chunk's migration.
        if (chunks.size() > ROUTINE_PARTS) {
            wakeBalancer.run();
        }
        return new BsonDocument("chunks", new BsonInt32(chunks.size()));
    }

    private BsonDocument jumbo(MarkJumboRequest request, Operation operation) {
        services.splits().markJumbo(request.namespace(), request.min(), request.jumbo());
        return new BsonDocument();
    }

    private static BsonDocument decision(Decision decision) {
        return new DecisionReply(decision).toBson();
    }

    private BsonDocument moveTop(MoveTopChunkRequest request, Operation operation) {
        boolean begun = moves.moveTop(request.namespace(), request.min(), request.max());
        return new BsonDocument("begun", BsonBoolean.valueOf(begun));
    }
}
