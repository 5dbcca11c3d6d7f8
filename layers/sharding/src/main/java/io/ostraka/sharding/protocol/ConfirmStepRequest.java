package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.Fields;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Asks the config server primary whether it still waits for a DDL step that a shard has received. */
@NullMarked
public record ConfirmStepRequest(UUID step) {
    public static final String NAME = "_configsvrConfirmStep";

    /** The commands that would undo later operations if they arrived late. Migration and resharding steps name their plan instead. */
    public static final Set<String> FENCED_COMMANDS = Set.of(
            "collMod",
            "create",
            DdlRequests.PrepareCollectionRequest.NAME,
            DdlRequests.CreateCollectionRequest.NAME,
            DdlRequests.RefreshPlacementRequest.NAME,
            DdlRequests.DropCollectionRequest.NAME,
            DdlRequests.DropEmptiedRequest.NAME,
            DdlRequests.ReserveNameRequest.NAME,
            DdlRequests.RenameCollectionRequest.NAME,
            DdlRequests.DropDatabaseRequest.NAME,
            IndexRequests.CheckKeyIndexRequest.NAME,
            IndexRequests.BuildIndexesRequest.NAME,
            IndexRequests.DropShardIndexesRequest.NAME,
            MembershipRequests.DropLeftRequest.NAME);

    public static ConfirmStepRequest parse(Fields fields) {
        return new ConfirmStepRequest(fields.own().asBinary().asUuid());
    }

    public BsonDocument toBson() {
        return new BsonDocument(NAME, new BsonBinary(step));
    }
}
