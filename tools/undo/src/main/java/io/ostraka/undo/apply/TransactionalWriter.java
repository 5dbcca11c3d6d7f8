package io.ostraka.undo.apply;

import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Workers;
import io.ostraka.undo.plan.Batch;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.plan.StoredDocuments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Compares and writes a batch in one transaction, which fails if another client writes one of its documents in between. */
@NullMarked
record TransactionalWriter(Statements statements, ClientSession session, Workers workers) implements BatchWriter {
    private static final TransactionOptions OPTIONS = TransactionOptions.builder()
            .readConcern(ReadConcern.SNAPSHOT)
            .writeConcern(WriteConcern.MAJORITY)
            .build();

    @Override
    public Map<Integer, String> write(Batch batch) {
        Map<Integer, String> skipped = new TreeMap<>();
        write(batch, 0, batch.changes().size(), skipped);
        return skipped;
    }

    /** Halves a range until it has isolated a document that the server rejects, or that other clients keep writing. */
    private void write(Batch batch, int from, int to, Map<Integer, String> skipped) {
        boolean divisible = !batch.swapsKeys() && to - from > 1;
        Optional<Map<Integer, String>> outcome = workers.retry(() -> {
            try {
                return Optional.of(transaction(batch, from, to));
            } catch (Statements.RejectedException e) {
                return divisible
                        ? Optional.empty()
                        : Optional.of(
                                IntStream.range(from, to).boxed().collect(Collectors.toMap(i -> i, _ -> e.reason())));
            } catch (MongoException e) {
                if (divisible && e.getCode() == Failures.WRITE_CONFLICT) {
                    return Optional.empty();
                }
                throw e;
            }
        });
        outcome.ifPresentOrElse(skipped::putAll, () -> {
            int middle = (from + to) >>> 1;
            write(batch, from, middle, skipped);
            write(batch, middle, to, skipped);
        });
    }

    private Map<Integer, String> transaction(Batch batch, int from, int to) {
        session.startTransaction(OPTIONS);
        boolean committing = false;
        try {
            StoredDocuments stored = statements.read(batch.changes().subList(from, to));
            Map<Integer, String> conflicts = new HashMap<>();
            List<Change> pending = new ArrayList<>();
            for (int i = from; i < to; i++) {
                switch (stored.statusOf(batch.changes().get(i))) {
                    case PENDING -> pending.add(batch.changes().get(i));
                    case CONFLICT -> conflicts.put(i, StoredDocuments.WRITTEN_SINCE);
                    case DONE -> {}
                }
            }
            send(pending, batch.swapsKeys());
            committing = true;
            session.commitTransaction();
            return conflicts;
        } catch (MongoException e) {
            // A global index reports a duplicate as the error of the command.
            throw e.getCode() == Failures.DUPLICATE_KEY ? new Statements.RejectedException(Failures.describe(e)) : e;
        } finally {
            if (!committing) {
                session.abortTransaction();
            }
        }
    }

    private void send(List<Change> changes, boolean swapsKeys) {
        Identity identity = statements.identity();
        List<RawDocument> deletes = new ArrayList<>();
        List<RawDocument> updates = new ArrayList<>();
        List<RawDocument> inserts = new ArrayList<>();
        for (Change change : changes) {
            if (!swapsKeys && isUpdate(change)) {
                updates.add(new RawBuilder()
                        .put("q", identity.address(change.expected().orElseThrow()))
                        .put("u", change.wanted().orElseThrow())
                        .build());
            } else {
                change.expected().map(identity::address).ifPresent(deletes::add);
                change.wanted().ifPresent(inserts::add);
            }
        }
        if (statements.delete(deletes) != deletes.size()
                || statements.update(updates) != updates.size()
                || statements.insert(inserts) != inserts.size()) {
            throw new Statements.RejectedException("its _id and shard key do not select it");
        }
    }

    /** A replacement can neither change the {@code _id}'s type nor store a top-level field that looks like an operator. */
    private boolean isUpdate(Change change) {
        if (change.kind() != Change.Kind.REPLACE
                || !statements
                        .identity()
                        .hasSameAddress(
                                change.expected().orElseThrow(), change.wanted().orElseThrow())) {
            return false;
        }
        for (RawCursor field = change.wanted().orElseThrow().cursor(); field.next(); ) {
            if (field.name().startsWith("$")) {
                return false;
            }
        }
        return true;
    }
}
