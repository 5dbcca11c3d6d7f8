package io.ostraka.router.write;

import io.ostraka.command.dispatch.RetryLabels;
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
import io.ostraka.router.transaction.InternalTransaction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Moves a document to another shard when an update or upsert gives it a key that is owned there. In a transaction, the
 * shard that ran the statement deletes the document and returns its new version, which this class inserts.
 */
@NullMarked
public final class ShardKeyUpdates {
    private final ClusterServices services;
    private final Namespace namespace;

    public ShardKeyUpdates(ClusterServices services, Namespace namespace) {
        this.services = services;
        this.namespace = namespace;
    }

    /** Inserts the relocated document of a shard's reply, if there is one. The operation is in a transaction. */
    public void complete(RawDocument reply, Operation operation) {
        if (reply.find("retriedStmtIds") != null || reply.find("retriedStmtId") != null) {
            // The stored result does not show whether the first attempt moved the document.
            operation.writes().markDependsOnOtherShards();
        }
        Optional<RawDocument> document = ParticipantReply.of(reply).flatMap(ParticipantReply::relocated);
        if (document.isEmpty()) {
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
            return send(
                    new ShardRequest(
                            owner,
                            routing.addVersions(insert, owner).build(),
                            Map.of("documents", List.of(document.get())),
                            false),
                    operation);
        });
        throwWriteError(inserted);
    }

    /**
     * Runs a statement that failed with WouldChangeOwningShard again, in an internal transaction.
     *
     * @return the statement's reply, or empty if nothing was written and it must be routed again
     */
    public Optional<RawDocument> runInTransaction(ShardRequest statement, Operation operation) {
        Optional<PlacementVersion> before = cachedVersion(operation);
        try (InternalTransaction transaction = services.gather().transactions().startInternal(operation)) {
            RawDocument reply;
            try {
                reply = send(statement, transaction.operation());
                throwWriteError(reply);
                complete(reply, transaction.operation());
            } catch (CommandException error) {
                // An unreachable shard has already been retried.
                if (RetryLabels.isTransient(error.code()) && !RetryLabels.isRetryable(error.code())) {
                    return Optional.empty();
                }
                // If a failover aborted the transaction, the duplicate can be the original, which has since migrated.
                if (error.code() == ErrorCode.DUPLICATE_KEY && !before.equals(cachedVersion(operation))) {
                    return Optional.empty();
                }
                throw error;
            }
            return transaction
                    .commit()
                    .map(commit -> new RawBuilder()
                            .elements(Forward.reply(reply))
                            .elements(commit)
                            .build());
        }
    }

    private Optional<PlacementVersion> cachedVersion(Operation operation) {
        return services.cache().get(namespace, operation).table().map(RoutingTable::highest);
    }

    private RawDocument send(ShardRequest request, Operation operation) {
        return services.gather()
                .replies(namespace.database(), List.of(request), operation)
                .getFirst();
    }

    private static void throwWriteError(RawDocument reply) {
        if (reply.get("writeErrors") instanceof BsonArray errors) {
            BsonDocument error = errors.getFirst().asDocument().clone();
            error.remove("index");
            throw CommandException.fromReply(error);
        }
    }
}
