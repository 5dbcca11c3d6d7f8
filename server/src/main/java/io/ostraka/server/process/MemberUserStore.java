package io.ostraka.server.process;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.security.user.UserStore;
import io.ostraka.sharding.shard.StoredRows;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Keeps users and roles in a member's replicated collections. */
@NullMarked
record MemberUserStore(Views views, AtomicWrite writes) implements UserStore {
    @Override
    public <T> T read(Function<UserStore.Reader, T> body) {
        try (View view = views.open()) {
            return body.apply(new Snapshot(view));
        }
    }

    @Override
    public <T> T write(Operation operation, Function<UserStore.Writer, T> body) {
        return writes.run(
                List.of(USERS, ROLES, VERSIONS),
                List.of(),
                operation,
                evaluation -> body.apply(new Changes(evaluation)));
    }

    private static class Snapshot implements UserStore.Reader {
        private final View view;

        Snapshot(View view) {
            this.view = view;
        }

        @Override
        public Optional<BsonDocument> get(Namespace collection, BsonValue id) {
            return StoredRows.get(view, collection, id);
        }

        @Override
        public List<BsonDocument> all(Namespace collection) {
            return StoredRows.all(view, collection);
        }
    }

    private static final class Changes extends Snapshot implements UserStore.Writer {
        private final AtomicWrite.Evaluation evaluation;

        Changes(AtomicWrite.Evaluation evaluation) {
            super(evaluation.view());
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
