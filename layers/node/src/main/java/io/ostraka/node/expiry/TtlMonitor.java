package io.ostraka.node.expiry;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.view.Selection;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.WriteParts;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.RunContext;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDateTime;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes documents whose date in a TTL index is more than {@code expireAfterSeconds} old. Each shard deletes only the
 * documents that it owns. Runs on one thread of the primary.
 */
@NullMarked
public final class TtlMonitor implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(TtlMonitor.class);

    private final WriteParts parts;
    private final Editor editor;
    private final Supplier<RunContext> contexts;
    private final TtlSchedule schedule;
    private final Operation operation;

    /** Creates the task; {@code operation} is killed at step-down. */
    public TtlMonitor(
            WriteParts parts, Editor editor, Supplier<RunContext> contexts, TtlSchedule schedule, Operation operation) {
        this.parts = parts;
        this.editor = editor;
        this.contexts = contexts;
        this.schedule = schedule;
        this.operation = operation;
    }

    @Override
    public void run() {
        while (true) {
            try {
                boolean rescheduled =
                        operation.waitFor(schedule.change(), schedule.pause().toNanos());
                if (!rescheduled && schedule.isOn()) {
                    schedule.countPass(expire());
                }
            } catch (CommandException over) {
                LOG.debug("documents expire no more here: {}", over.getMessage());
                return;
            }
        }
    }

    /**
     * Deletes expired documents and returns their number. Failed deletions are left for the next pass.
     *
     * @throws CommandException if the operation has ended
     */
    public long expire() {
        long deleted = 0;
        for (CollectionEntry collection : parts.views().catalog().all()) {
            if (collection.expiresBy().isPresent()) {
                operation.checkAlive();
                deleted += expire(
                        collection,
                        FieldPath.of(collection.expiresBy().get()),
                        collection.options().getNumber("expireAfterSeconds").longValue(),
                        Optional.empty(),
                        collection.collation());
            }
            for (IndexEntry index : collection.indexes()) {
                if (index.isReady() && index.definition().expireAfterSeconds().isPresent()) {
                    operation.checkAlive();
                    deleted += expire(
                            collection,
                            index.definition().fields().getFirst().path(),
                            index.definition().expireAfterSeconds().getAsLong(),
                            index.definition().partial(),
                            index.definition().collation());
                }
            }
        }
        return deleted;
    }

    private long expire(
            CollectionEntry collection, FieldPath path, long seconds, Optional<Filter> partial, Collation collation) {
        long before = parts.clock().wallMillis() - 1_000 * seconds;
        List<Filter> all = new ArrayList<>();
        all.add(new Filter.Field(
                path, new ValueTest.Compare(ValueTest.Comparison.LESS_OR_EQUAL, new BsonDateTime(before))));
        partial.ifPresent(all::add);
        RunContext context = contexts.get().with(collation);
        FindQuery query = FindQuery.of(all.size() == 1 ? all.getFirst() : new Filter.And(all))
                .collated(collation);
        try {
            if (!collection.globalIndexes().isEmpty()) {
                return parts.guard()
                        .expire(
                                operation,
                                collection.namespace(),
                                FilterPrinter.print(query.filter()),
                                collation.toDocument());
            }
            return editor.many(collection.namespace(), Selection.of(query, context), Edit.DELETE, operation)
                    .modified();
        } catch (CommandException | StorageFailure notNow) {
            operation.checkAlive();
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_012,
                    "TTL deletion on {namespace} failed and will be retried: {reason}",
                    collection.namespace(),
                    notNow.getMessage());
            return 0;
        }
    }
}
