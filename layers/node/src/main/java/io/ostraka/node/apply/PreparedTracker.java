package io.ostraka.node.apply;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.Proposal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Follows the prepared transactions through the changes of one batch. One thread. */
@NullMarked
final class PreparedTracker {
    private final List<Runnable> notifications = new ArrayList<>();
    private List<PreparedTransaction> undecided;

    PreparedTracker(List<PreparedTransaction> undecided) {
        this.undecided = undecided;
    }

    List<PreparedTransaction> undecided() {
        return undecided;
    }

    void onStamped(Catalog catalog, Change.PutStamped put, RawDocument stored) {
        if (is(PreparedTransaction.COLLECTION, catalog, put.collection())) {
            undecided = Stream.concat(undecided.stream(), Stream.of(PreparedTransaction.parse(put.id(), stored)))
                    .toList();
        }
    }

    /** Notes the outcome of a prepared transaction, if a proposal has one, and returns its commit time. */
    Optional<BsonTimestamp> decide(Catalog catalog, Proposal proposal) {
        if (!undecided.isEmpty()) {
            for (Change change : proposal.changes()) {
                if (change instanceof Change.PutRecord put
                        && is(PreparedTransaction.OUTCOMES, catalog, put.collection())) {
                    return decide(put.document());
                }
            }
        }
        return Optional.empty();
    }

    private Optional<BsonTimestamp> decide(RawDocument outcome) {
        TransactionId id = TransactionId.parse(outcome.find("_id").document());
        Optional<BsonTimestamp> commitTime = BsonBoolean.TRUE.equals(outcome.get("committed"))
                ? Optional.of(outcome.find("time").value().asTimestamp())
                : Optional.empty();
        undecided.stream()
                .filter(each -> each.id().equals(id))
                .forEach(each -> notifications.add(() -> each.decided().complete(commitTime)));
        undecided = undecided.stream().filter(each -> !each.id().equals(id)).toList();
        return commitTime;
    }

    /** Wakes the waiting reads. Called when the batch is visible. */
    void publish() {
        notifications.forEach(Runnable::run);
    }

    private static boolean is(Namespace namespace, Catalog catalog, int ident) {
        return catalog.byIdent(ident)
                .filter(entry -> entry.namespace().equals(namespace))
                .isPresent();
    }
}
