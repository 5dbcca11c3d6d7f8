package io.ostraka.server.process;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.security.user.UserStore;
import io.ostraka.sharding.state.StoredRows;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Keeps users and roles in a member's replicated collections. */
@NullMarked
record MemberUserStore(Snapshots snapshots, AtomicWrite writes, ReplicaSet set) implements UserStore {
    @Override
    public <T> T read(Function<UserStore.Reader, T> body) {
        try (Snapshot snapshot = snapshots.open()) {
            return body.apply(new SnapshotReader(snapshot));
        }
    }

    @Override
    public <T> T write(Operation operation, Function<UserStore.Writer, T> body) {
        if (set.standalone().isMaintenance() && set.group().leadership().isEmpty()) {
            return writeNothing(body);
        }
        return writes.run(
                List.of(USERS, ROLES, VERSIONS),
                List.of(),
                operation,
                evaluation -> body.apply(new Changes(evaluation)));
    }

    /** Returns the body's result or error if it changes nothing. Setup scripts rerun {@code createUser} and expect its error. */
    private <T> T writeNothing(Function<UserStore.Writer, T> body) {
        try (Snapshot snapshot = snapshots.open()) {
            DryRun run = new DryRun(snapshot);
            T result = body.apply(run);
            if (run.changes) {
                throw set.notPrimary();
            }
            return result;
        }
    }

    private static final class DryRun extends SnapshotReader implements UserStore.Writer {
        private boolean changes;

        DryRun(Snapshot snapshot) {
            super(snapshot);
        }

        @Override
        public void put(Namespace collection, BsonDocument document) {
            changes |= !get(collection, Objects.requireNonNull(document.get("_id")))
                    .equals(Optional.of(document));
        }

        @Override
        public void delete(Namespace collection, BsonValue id) {
            changes |= get(collection, id).isPresent();
        }
    }

    private static class SnapshotReader implements UserStore.Reader {
        private final Snapshot snapshot;

        SnapshotReader(Snapshot snapshot) {
            this.snapshot = snapshot;
        }

        @Override
        public Optional<BsonDocument> get(Namespace collection, BsonValue id) {
            return StoredRows.get(snapshot, collection, id);
        }

        @Override
        public List<BsonDocument> all(Namespace collection) {
            return StoredRows.all(snapshot, collection);
        }
    }

    private static final class Changes extends SnapshotReader implements UserStore.Writer {
        private final AtomicWrite.Evaluation evaluation;

        Changes(AtomicWrite.Evaluation evaluation) {
            super(evaluation.snapshot());
            this.evaluation = evaluation;
        }

        @Override
        public void put(Namespace collection, BsonDocument document) {
            RawDocument encoded = RawDocument.of(document);
            // Revoking access and changing a password must work on a full disk.
            boolean addsData = evaluation
                    .get(collection, Objects.requireNonNull(document.get("_id")))
                    .map(old -> encoded.size() > old.size()
                            || !Objects.equals(old.toBson().get("customData"), document.get("customData")))
                    .orElse(true);
            if (addsData) {
                evaluation.checkDiskFor(encoded);
            }
            evaluation.put(collection, encoded);
        }

        @Override
        public void delete(Namespace collection, BsonValue id) {
            var _ = evaluation.delete(collection, id);
        }
    }
}
