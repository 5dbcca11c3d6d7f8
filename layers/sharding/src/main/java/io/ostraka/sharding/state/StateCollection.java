package io.ostraka.sharding.state;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** An internal collection of a shard that holds one kind of state document. */
@NullMarked
public final class StateCollection<T extends StateDocument> {
    public static final StateCollection<MigrationDonorDocument> MIGRATION_DONORS =
            new StateCollection<>("donations", MigrationDonorDocument::parse);
    public static final StateCollection<MigrationRecipientDocument> MIGRATION_RECIPIENTS =
            new StateCollection<>("receipts", MigrationRecipientDocument::parse);
    public static final StateCollection<RangeDeletionTask> RANGE_DELETIONS =
            new StateCollection<>("rangeDeletions", RangeDeletionTask::parse);
    public static final StateCollection<ReshardDonorDocument> RESHARD_DONORS =
            new StateCollection<>("localReshardingOperations.donor", ReshardDonorDocument::parse);
    public static final StateCollection<ReshardRecipientDocument> RESHARD_RECIPIENTS =
            new StateCollection<>("localReshardingOperations.recipient", ReshardRecipientDocument::parse);

    private final Namespace namespace;
    private final Function<BsonDocument, T> parser;

    private StateCollection(String name, Function<BsonDocument, T> parser) {
        namespace = new Namespace("config", name);
        this.parser = parser;
    }

    /** Returns the names of all state collections. */
    public static List<Namespace> namespaces() {
        return Stream.of(MIGRATION_DONORS, MIGRATION_RECIPIENTS, RANGE_DELETIONS, RESHARD_DONORS, RESHARD_RECIPIENTS)
                .map(collection -> collection.namespace)
                .toList();
    }

    public Namespace namespace() {
        return namespace;
    }

    public List<T> all(Snapshot snapshot) {
        return StoredRows.all(snapshot, namespace).stream().map(parser).toList();
    }

    /** Returns the documents of the latest snapshot. */
    public List<T> all(Snapshots snapshots) {
        try (Snapshot snapshot = snapshots.open()) {
            return all(snapshot);
        }
    }

    public Optional<T> find(Snapshot snapshot, UUID id) {
        return StoredRows.get(snapshot, namespace, new BsonBinary(id)).map(parser);
    }

    /** Finds a document in the latest snapshot. */
    public Optional<T> find(Snapshots snapshots, UUID id) {
        try (Snapshot snapshot = snapshots.open()) {
            return find(snapshot, id);
        }
    }

    /** Inserts or replaces a document as part of a larger write, which must have locked this collection. */
    public void put(AtomicWrite.Evaluation evaluation, T document) {
        evaluation.put(namespace, document.toBson());
    }

    /** Inserts or replaces a document in a proposal of its own. */
    public void put(AtomicWrite write, T document, Operation operation) {
        var _ = write.run(List.of(namespace), List.of(), operation, evaluation -> {
            put(evaluation, document);
            return true;
        });
    }

    /** Inserts a document unless its ID exists, and returns the stored one. */
    public T putIfAbsent(AtomicWrite write, T document, Operation operation) {
        return write.run(List.of(namespace), List.of(), operation, evaluation -> {
            Optional<T> stored = find(evaluation.snapshot(), document.id());
            if (stored.isEmpty()) {
                put(evaluation, document);
            }
            return stored.orElse(document);
        });
    }

    /** Deletes a document, if it exists, in a proposal of its own. */
    public void delete(AtomicWrite write, UUID id, Operation operation) {
        var _ = write.run(
                List.of(namespace),
                List.of(),
                operation,
                evaluation -> evaluation.delete(namespace, new BsonBinary(id)));
    }
}
