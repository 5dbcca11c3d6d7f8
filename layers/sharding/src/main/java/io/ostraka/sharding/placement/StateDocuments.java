package io.ostraka.sharding.placement;

import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.ReshardDonorDocument;
import io.ostraka.sharding.state.StateCollection;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The state documents of all of a shard's collections at one moment. Most transitions need none, so they are read on demand. */
@NullMarked
interface StateDocuments {
    List<MigrationDonorDocument> migrationDonors();

    List<MigrationRecipientDocument> migrationRecipients();

    List<ReshardDonorDocument> reshardDonors();

    /** Returns the documents of a snapshot, which must stay open while they are used. */
    static StateDocuments in(Snapshot snapshot) {
        return new StateDocuments() {
            @Override
            public List<MigrationDonorDocument> migrationDonors() {
                return StateCollection.MIGRATION_DONORS.all(snapshot);
            }

            @Override
            public List<MigrationRecipientDocument> migrationRecipients() {
                return StateCollection.MIGRATION_RECIPIENTS.all(snapshot);
            }

            @Override
            public List<ReshardDonorDocument> reshardDonors() {
                return StateCollection.RESHARD_DONORS.all(snapshot);
            }
        };
    }
}
