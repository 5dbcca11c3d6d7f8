package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Volume;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.sharding.shard.ConfigLink;
import io.ostraka.sharding.shard.PlacementRefresher;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.stats.ShardCounters;
import io.ostraka.wire.client.ClusterClient;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/**
 * What both sides of a move work with.
 *
 * @param term ends at step-down, so that no job continues into a later term, which has jobs of its own
 */
public record MoverParts(
        Snapshots snapshots,
        WriteUnits units,
        AtomicWrite atomicWrite,
        CollectionWriter collections,
        IndexWriter indexes,
        SessionWriter sessions,
        MigrationWriter documents,
        BackgroundScheduler background,
        Ids ids,
        Transactions transactions,
        Supplier<String> address,
        Supplier<Volume> disk,
        ClusterClient client,
        ConfigLink config,
        PlacementRefresher refresher,
        RangeDeleter deleter,
        Clock clock,
        MoveLimits limits,
        TaskScope term,
        ShardCounters counters) {

    /**
     * An operation of the mover, with the time one command may take.
     *
     * @throws io.ostraka.core.error.CommandException 10107 NotWritablePrimary if this member does not lead; so do the others
     */
    public Operation operation(String name) {
        Operation operation = term.operation().task(name, Deadline.in(clock, limits.callMillis()));
        operation.checkAlive();
        return operation;
    }

    /** Returns an operation without a deadline, because a batch can take minutes to replicate over a slow link. */
    Operation batchWrite() {
        return operation("receive").unhurried();
    }

    /** Keeps a clone from outrunning the search indexes of its target, which must answer as soon as it commits. */
    void awaitSearchIndexes(Namespace target, Operation job) {
        snapshots()
                .catalog()
                .find(target)
                .filter(CollectionEntry::hasSearchIndexes)
                .ifPresent(collection -> snapshots().search().awaitIndexed(collection, job::checkAlive));
    }

    /** Runs a command on the other side. */
    public RawDocument call(String host, BsonDocument command) {
        return client.run(host, "admin", RawDocument.of(command), operation(command.getFirstKey()));
    }

    /** Requests a batch, and waits for it while the job runs and the host replies to heartbeats. */
    public RawDocument call(String host, BsonDocument command, Operation job) {
        term.operation().checkAlive();
        Operation part = job.task(command.getFirstKey(), job.deadline());
        return client.run(host, "admin", RawDocument.of(command), part);
    }

    /** Asks the config servers. */
    public BsonDocument config(BsonDocument command) {
        return config.call(command, operation(command.getFirstKey()).deadline());
    }

    /** The locks of the current term. */
    public LockTables locks() {
        return units.primary().locks();
    }
}
