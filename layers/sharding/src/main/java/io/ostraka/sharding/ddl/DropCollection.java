package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlRequests.DropCollectionRequest;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * {@code drop} of a tracked collection.
 *
 * <p><b>States.</b> {@code forget}: the catalog drops it, which is the
 * moment it is gone. {@code drop}: all shards but one drop what they have of it. {@code tell}: that one does, and tells
 * change streams, after everything the others had to tell of the collection.
 *
 * <p><b>On abort.</b> Never: it only goes forward.
 */
public final class DropCollection extends LinearCoordinator<DropCollection.State> {
    public static final String TYPE = "dropCollection";

    enum State {
        NEW,

        FORGET,
        DROP,
        TELL,
        DONE
    }

    private final Namespace namespace;
    private final UUID uuid;
    private List<ShardId> shards;

    /** @param shards all shards of the cluster: a move may have left something anywhere; the last one owns some of it */
    public DropCollection(Namespace namespace, UUID uuid, List<ShardId> shards) {
        this(namespace, uuid, shards, State.NEW);
    }

    private DropCollection(Namespace namespace, UUID uuid, List<ShardId> shards, State state) {
        super(TYPE, namespace.toString(), state);
        this.namespace = namespace;
        this.uuid = uuid;
        this.shards = List.copyOf(shards);
    }

    public static DropCollection of(BsonDocument stored) {
        List<ShardId> shards = ShardNames.of(stored.getArray("shards"));
        return new DropCollection(
                Namespace.parse(stored.getDocument("_id").getString("ns").getValue()),
                stored.getBinary("uuid").asUuid(),
                shards,
                storedState(stored, State.FORGET));
    }

    @Override
    public LockRequest locks() {
        return LockRequest.drop(namespace);
    }

    /** Chunks can migrate to a new shard until the drop has its locks. */
    @Override
    public void updateShards(Supplier<List<ShardId>> current) {
        if (state() == State.FORGET) {
            shards = ShardNames.including(shards, current.get());
        }
    }

    @Override
    public BsonDocument request() {
        return new BsonDocument("uuid", new BsonBinary(uuid));
    }

    @Override
    public BsonDocument toBson() {
        return super.toBson().append("uuid", new BsonBinary(uuid)).append("shards", ShardNames.toBson(shards));
    }

    @Override
    public BsonDocument result() {
        return new BsonDocument("ns", new BsonString(namespace.toString()));
    }

    @Override
    Effect effect(State in) {
        return switch (in) {
            case NEW, DONE -> throw new IllegalStateException(in + " has no effect");

            case FORGET -> new Effect.Forget("forget", namespace, uuid);
            case DROP -> Effect.Call.toAll("drop", shards.subList(0, shards.size() - 1), command(/* unseen= */ true));
            case TELL -> Effect.Call.toAll("tell", List.of(shards.getLast()), command(/* unseen= */ false));
        };
    }

    private BsonDocument command(boolean unseen) {
        return new DropCollectionRequest(namespace, uuid, /* tracked= */ true, unseen).toBson();
    }
}
