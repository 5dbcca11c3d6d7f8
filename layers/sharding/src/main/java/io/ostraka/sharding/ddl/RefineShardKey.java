package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.protocol.IndexRequests.CheckKeyIndexRequest;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;

/**
 * {@code refineCollectionShardKey}: a longer shard key, for which no document moves.
 *
 * <p><b>States.</b> {@code check}: every owner has an index for the longer key.
 * {@code commit}: the catalog takes it, which is the moment it happens. {@code learn}: the owners know it.
 *
 * <p><b>On abort.</b> Before the catalog has changed, and then nothing has.
 */
public final class RefineShardKey extends LinearCoordinator<RefineShardKey.State> {
    public static final String TYPE = "refineCollectionShardKey";

    enum State {
        NEW,
        CHECK,

        COMMIT,
        LEARN,
        DONE
    }

    /**
     * Everything that is decided before the first step.
     *
     * @param uuid the collection
     * @param owners shards with chunks
     * @param unique whether the key is unique
     * @param checkUniqueness whether that needs a unique index
     */
    public record Request(
            Namespace namespace,
            UUID uuid,
            ShardKey key,
            Generation generation,
            List<ShardId> owners,
            boolean unique,
            boolean checkUniqueness) {
        BsonDocument toBson() {
            return new BsonDocument("uuid", new BsonBinary(uuid))
                    .append("key", key.toBson())
                    .append("epoch", new BsonObjectId(generation.epoch()))
                    .append("timestamp", generation.timestamp())
                    .append("owners", ShardNames.toBson(owners))
                    .append("unique", BsonBoolean.valueOf(unique))
                    .append("checkUniqueness", BsonBoolean.valueOf(checkUniqueness));
        }

        static Request of(String namespace, BsonDocument stored) {
            return new Request(
                    Namespace.parse(namespace),
                    stored.getBinary("uuid").asUuid(),
                    ShardKey.of(stored.getDocument("key")),
                    new Generation(stored.getObjectId("epoch").getValue(), stored.getTimestamp("timestamp")),
                    ShardNames.of(stored.getArray("owners")),
                    stored.getBoolean("unique").getValue(),
                    stored.getBoolean("checkUniqueness").getValue());
        }
    }

    private final Request request;
    /** Why it was stopped, as a reply. */
    private BsonDocument error;

    public RefineShardKey(Request request) {
        this(request, State.NEW, new BsonDocument());
    }

    private RefineShardKey(Request request, State state, BsonDocument error) {
        super(TYPE, request.namespace.toString(), state);
        this.request = request;
        this.error = error;
    }

    public static RefineShardKey of(BsonDocument stored) {
        String namespace = stored.getDocument("_id").getString("ns").getValue();
        return new RefineShardKey(
                Request.of(namespace, stored.getDocument("request")),
                storedState(stored, State.COMMIT),
                stored.getDocument("error"));
    }

    @Override
    public LockRequest locks() {
        return LockRequest.keyChange(TYPE, request.namespace);
    }

    @Override
    public BsonDocument request() {
        return new BsonDocument("key", request.key.toBson());
    }

    @Override
    public BsonDocument toBson() {
        return super.toBson().append("request", request.toBson()).append("error", error);
    }

    @Override
    public BsonDocument result() {
        if (!error.isEmpty()) {
            throw CommandException.fromReply(error);
        }
        return new BsonDocument();
    }

    @Override
    Effect effect(State in) {
        return switch (in) {
            case NEW, DONE -> throw new IllegalStateException(in + " has no effect");
            case CHECK ->
                Effect.Call.toAll(
                        "check",
                        request.owners,
                        new CheckKeyIndexRequest(
                                        request.namespace, request.key, request.unique, request.checkUniqueness)
                                .toBson());

            case COMMIT ->
                new Effect.Refine("commit", request.namespace, request.uuid, request.key, request.generation);
            case LEARN ->
                Effect.Call.toAll(
                        "learn", request.owners, new RefreshPlacementRequest(request.namespace, false).toBson());
        };
    }

    @Override
    Optional<State> refused(State in, CommandException why) {
        if (in == State.LEARN) {
            return Optional.empty();
        }
        error = why.toReply();
        return Optional.of(State.DONE);
    }
}
