package io.ostraka.router.write;

import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.transaction.TransactionRunner.Aborted;
import io.ostraka.router.transaction.TransactionRunner.Committed;
import io.ostraka.router.transaction.TransactionRunner.Outcome;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Finishes a statement whose effects reach other shards, in a transaction. If an update or upsert gives a document a key that is
 * owned elsewhere, the shard deletes it and returns its new version, which this class inserts. It also writes global index entries.
 * An instance serves one statement.
 */
@NullMarked
public final class CrossShardStatement {
    private final ClusterServices services;
    private final Namespace namespace;
    private int upsertRetries;

    public CrossShardStatement(ClusterServices services, Namespace namespace) {
        this.services = services;
        this.namespace = namespace;
    }

    /** Applies the relocated document and the entry changes of a shard's reply. The operation is in a transaction. */
    public void complete(ShardWriteReply reply, Operation operation) {
        if (reply.isRetried()) {
            // The stored result does not show whether the first attempt moved the document.
            operation.writes().markDependsOnOtherShards();
        }
        Optional<RawDocument> document = reply.participant().flatMap(ParticipantReply::relocated);
        EntryWriter entries = new EntryWriter(services, namespace, operation).add(reply);
        if (document.isEmpty()) {
            entries.applyOrThrow();
            return;
        }
        RawDocument inserted = services.retry().run(namespace, operation, routing -> {
            ShardId owner = routing.table()
                    .map(table -> table.ownerOf(table.key().keyOf(document.get())))
                    .orElseGet(routing::primary);
            // The first shard has validated the document by the rules for updates.
            RawBuilder insert = new RawBuilder()
                    .put("insert", namespace.collection())
                    .put("bypassDocumentValidation", true)
                    .put("bypassEmptyTsReplacement", true);
            if (reply.upserts().isEmpty()) {
                FenceRequests.markArrival(insert);
            }
            return send(
                    new ShardRequest(
                            owner,
                            routing.addVersions(insert, owner).build(),
                            Map.of("documents", List.of(document.get())),
                            false),
                    operation);
        });
        entries.add(ShardWriteReply.parse(inserted).orThrow()).applyOrThrow();
    }

    /**
     * Runs a statement that failed with WouldChangeOwningShard again, in an internal transaction.
     *
     * @return the statement's reply, or empty if nothing was written and it must be routed again
     */
    public Optional<RawDocument> runInTransaction(ShardRequest statement, Operation operation) {
        Optional<PlacementVersion> before = cachedVersion(operation);
        Outcome<RawDocument> outcome = services.gather()
                .transactions()
                .runner(operation)
                .run(transaction -> {
                    transaction.keepAlive();
                    RawDocument reply = send(statement, transaction.operation());
                    complete(ShardWriteReply.parse(reply).orThrow(), transaction.operation());
                    return reply;
                });
        return switch (outcome) {
            case Committed<RawDocument>(var reply, var commit) ->
                Optional.of(new RawBuilder()
                        .elements(Forward.reply(reply))
                        .elements(commit)
                        .build());
            case Aborted<RawDocument> aborted -> {
                CommandException error = aborted.cause();
                if (aborted.isConflict() || isRacingUpsert(statement, error)) {
                    yield Optional.empty();
                }
                // If a failover aborted the transaction, the duplicate can be the original, which has since migrated.
                if (error.code() == ErrorCode.DUPLICATE_KEY && !before.equals(cachedVersion(operation))) {
                    yield Optional.empty();
                }
                throw error;
            }
        };
    }

    /** An upsert that has lost a race for a unique value is routed once more, and may then match the winner's document. */
    private boolean isRacingUpsert(ShardRequest request, CommandException error) {
        RawDocument statement = request.sequences()
                .getOrDefault("updates", List.of(request.command()))
                .getFirst();
        return error.code() == ErrorCode.DUPLICATE_KEY
                && BsonBoolean.TRUE.equals(statement.get("upsert"))
                && upsertRetries++ == 0;
    }

    private Optional<PlacementVersion> cachedVersion(Operation operation) {
        return services.cache().get(namespace, operation).table().map(RoutingTable::highest);
    }

    private RawDocument send(ShardRequest request, Operation operation) {
        return services.gather()
                .replies(namespace.database(), List.of(request), operation)
                .getFirst();
    }
}
