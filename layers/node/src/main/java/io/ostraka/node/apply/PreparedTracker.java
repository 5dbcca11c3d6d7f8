package io.ostraka.node.apply;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.Proposal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Follows the prepared transactions through the changes of one batch. One thread. */
@NullMarked
final class PreparedTracker {
    private final List<Runnable> notifications = new ArrayList<>();
    private final List<PreparedTransaction> before;

    /** The undecided transactions in their order. Null until the batch changes them, which most batches do not. */
    private @Nullable Map<TransactionId, PreparedTransaction> changed;

    PreparedTracker(List<PreparedTransaction> undecided) {
        before = undecided;
    }

    List<PreparedTransaction> undecided() {
        return changed == null ? before : List.copyOf(changed.values());
    }

    private Map<TransactionId, PreparedTransaction> byId() {
        if (changed == null) {
            changed = LinkedHashMap.newLinkedHashMap(before.size() + 1);
            for (PreparedTransaction transaction : before) {
                changed.put(transaction.id(), transaction);
            }
        }
        return changed;
    }

    void onStamped(Catalog catalog, Change.PutStamped put, RawDocument stored) {
        if (is(PreparedTransaction.COLLECTION, catalog, put.collection())) {
            PreparedTransaction transaction = PreparedTransaction.parse(put.id(), stored);
            byId().put(transaction.id(), transaction);
        }
    }

    /** Notes the outcome of a prepared transaction, if a proposal has one, and returns its commit time. */
    Optional<BsonTimestamp> decide(Catalog catalog, Proposal proposal) {
        if (changed == null ? !before.isEmpty() : !changed.isEmpty()) {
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
        PreparedTransaction decided = byId().remove(id);
        if (decided != null) {
            notifications.add(() -> decided.decided().complete(commitTime));
        }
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
