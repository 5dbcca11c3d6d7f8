package io.ostraka.sharding.state;

import java.util.UUID;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A document of a {@link StateCollection}. */
@NullMarked
public sealed interface StateDocument
        permits MigrationDonorDocument,
                MigrationRecipientDocument,
                RangeDeletionTask,
                ReshardDonorDocument,
                ReshardRecipientDocument {
    /** The ID of the migration or resharding. */
    UUID id();

    /** The collection that stores this kind of document. */
    StateCollection<?> storedIn();

    BsonDocument toBson();
}
