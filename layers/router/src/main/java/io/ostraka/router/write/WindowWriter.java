package io.ostraka.router.write;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.write.BatchTransaction.Part;
import io.ostraka.router.write.BatchTransaction.Written;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Runs those statements of a batch in shared transactions that would otherwise each take their own round trips and disk syncs: statements
 * that change global index entries, that name a document only by its {@code _id}, or that are ordered and alternate between shards. A
 * transaction has no effect if a statement fails, so {@link BatchWriter} can always send the next statements itself. Serves one command.
 */
@NullMarked
final class WindowWriter {
    /** With fewer runs of statements for one shard, sending them in turn is cheaper than two-phase commit. */
    private static final int MIN_RUNS = 6;

    /** A first run of this length is efficient by itself, and the rest of it must not be routed twice. */
    private static final int LONG_RUN = 100;

    private static final int MIN_STATEMENTS = 16;
    private static final int MAX_STATEMENTS = 1_000;
    private static final int MAX_PLAIN_INSERTS = 5_000;

    /** The batch of a {@link BatchWriter}. This class removes the statements that it has run from {@code pending}. */
    record Batch(Statements statements, NavigableSet<Integer> pending, BatchResult result, Set<ShardId> asked) {}

    private final ClusterServices services;
    private final Batch batch;
    private final boolean ordered;
    private final Function<ShardBatch, ShardRequest> requests;
    private final Operation operation;

    /** The most statements in a window. It shrinks after a failure and grows after a success. */
    private int limit = Integer.MAX_VALUE;

    /** Statements before this one are left to the caller. */
    private int resumeAt;

    private int skipAfterFailure = 1;

    /** Statements before this one do not alternate between shards. */
    private int mayAlternateFrom;

    private boolean updatesEntries;

    WindowWriter(
            ClusterServices services,
            Batch batch,
            boolean ordered,
            Function<ShardBatch, ShardRequest> requests,
            Operation operation) {
        this.services = services;
        this.batch = batch;
        this.ordered = ordered;
        this.requests = requests;
        this.operation = operation;
    }

    /**
     * Runs the first pending statements.
     *
     * @param sequential whether the caller would send statements for different shards one after another
     * @return false if the caller must send those before {@link #end}, which also reports their errors
     * @throws CommandException if the outcome is unknown
     */
    boolean writeNext(Routing routing, boolean sequential) {
        int first = batch.pending().first();
        if (operation.isInTransaction() || !routing.isSharded() || first < resumeAt) {
            return false;
        }
        BatchWindow window;
        try {
            window = select(routing, sequential);
        } catch (CommandException unread) {
            operation.checkAlive();
            backOff(first);
            return false;
        }
        if (window.isEmpty()) {
            resumeAt = needsEntries(routing) ? first + 1 : resumeAt;
            return false;
        }
        int before = batch.pending().size();
        write(window, routing);
        int done = before - batch.pending().size();
        limit = Math.max(MIN_STATEMENTS, 2 * done);
        if (done == 0) {
            backOff(first);
        } else {
            skipAfterFailure = 1;
        }
        return done > 0;
    }

    /** Returns the statement before which the caller stops, so that the others can share transactions again. */
    int end(Routing routing) {
        return needsEntries(routing) && !operation.isInTransaction() ? resumeAt : Integer.MAX_VALUE;
    }

    /** Returns whether a later window runs a statement that a shard has rejected because it needs a transaction. */
    boolean takesOver(int index, Routing routing) {
        boolean takes = index >= resumeAt
                && batch.pending().size() > 1
                && !operation.isInTransaction()
                && !(routing.globalIndexes().isEmpty() && routing.idIndexes().isEmpty())
                && batch.statements().routeToOneShard(index, routing).isPresent();
        updatesEntries |= takes;
        return takes;
    }

    private boolean inserts() {
        return batch.statements().kind() == TargetCounters.Kind.INSERT;
    }

    /** Only a shard can tell whether an update or delete changes entries. */
    private boolean needsEntries(Routing routing) {
        if (!routing.isSharded()) {
            return false;
        }
        if (!inserts()) {
            return updatesEntries;
        }
        return !routing.globalIndexes().isEmpty()
                || (batch.statements().insertsChosenId() && !routing.idIndexes().isEmpty());
    }

    private void backOff(int first) {
        resumeAt = first + skipAfterFailure;
        skipAfterFailure = Math.min(MAX_STATEMENTS, 2 * skipAfterFailure);
    }

    private BatchWindow select(Routing routing, boolean sequential) {
        BatchWindow located = batch.statements().locateByIds(batch.pending(), Math.min(limit, MAX_STATEMENTS), routing);
        boolean entries = needsEntries(routing);
        boolean mayAlternate = sequential
                && batch.pending().size() >= MIN_RUNS
                && batch.pending().first() >= mayAlternateFrom;
        if (!located.isEmpty() || !(entries || mayAlternate)) {
            return located;
        }
        int most = Math.min(limit, inserts() && !entries ? MAX_PLAIN_INSERTS : MAX_STATEMENTS);
        BatchWindow window = BatchWindow.empty();
        ShardId previous = null;
        int runs = 0;
        long bytes = 0;
        for (int index : batch.pending()) {
            Route.One one = batch.statements().routeToOneShard(index, routing).orElse(null);
            if (one == null) {
                break;
            }
            window.routes().put(index, one);
            runs += one.shard().equals(previous) ? 0 : 1;
            previous = one.shard();
            bytes += one.statement().size();
            int count = window.routes().size();
            if (count == most || bytes >= BatchWindow.MAX_BYTES || (!entries && runs == 1 && count == LONG_RUN)) {
                break;
            }
        }
        if (!entries && runs < MIN_RUNS && !window.isEmpty()) {
            mayAlternateFrom = window.routes().lastKey() + 1;
            return BatchWindow.empty();
        }
        return window;
    }

    /** Writes as much of a window as precedes its first failure. */
    private void write(BatchWindow window, Routing routing) {
        if (inserts() && needsEntries(routing) && batch.pending().size() == 1) {
            Optional<Written> alone = new OneStepInsert(services, routing, operation)
                    .insert(window.batches().getFirst());
            if (alone.isPresent()) {
                take(alone.get());
                return;
            }
        }
        int end = Integer.MAX_VALUE;
        while (window.routes().values().stream().anyMatch(Route.One.class::isInstance)) {
            BatchTransaction transaction =
                    new BatchTransaction(services, routing, window, inserts(), ordered, operation);
            Optional<Written> written = transaction.run(requests);
            if (written.isPresent()) {
                take(written.get());
                window.routes().tailMap(written.get().stoppedAt(), true).clear();
                break;
            }
            for (EntryWriter.Duplicate duplicate : transaction.duplicates()) {
                batch.result().error(duplicate.statement(), duplicate.error());
                batch.pending().remove(duplicate.statement());
                window.routes().remove(duplicate.statement());
            }
            end = Math.min(end, transaction.failedAt());
            window.routes().tailMap(end, true).clear();
        }
        window.routes().forEach((index, route) -> {
            if (route instanceof Route.Nothing) {
                operation.writes().markDependsOnOtherShards();
                batch.pending().remove(index);
            }
        });
        if (batch.pending().contains(end) && batch.pending().first() == end) {
            resumeAt = end + 1;
        }
    }

    private void take(Written written) {
        boolean anyEntries = false;
        for (Part part : written.parts()) {
            batch.result().add(part.reply(), part.indexes()::get);
            for (ShardWriteReply.WriteError error : part.reply().errors()) {
                batch.result().error(part.indexes().get(error.position()), error.entry());
            }
            part.indexes().forEach(batch.pending()::remove);
            batch.asked().add(part.shard());
            anyEntries |= part.reply().participant().isPresent()
                    && !part.reply().participant().get().entryChanges().isEmpty();
        }
        batch.result().add(written.commit());
        updatesEntries = anyEntries;
    }
}
