package io.ostraka.node.command;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.MIGRATION_CONFLICT;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.SNAPSHOT_TOO_OLD;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.View;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.AllowedIndexes;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.SpillSpace;
import io.ostraka.storage.Overlay;
import io.ostraka.wire.command.Operation;
import io.ostraka.wire.common.QuerySettings;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** Opens Views for commands, as their read concern and the placement guard ask. Safe for many threads. */
public final class Reading {
    /**
     * A View and the collection a command is about.
     *
     * @param collection empty if there is none of that name
     */
    public record Opened(View view, Optional<CollectionEntry> collection) implements AutoCloseable {
        @Override
        public void close() {
            view.close();
        }
    }

    /** How long a read waits for a time that its session has seen on another member. */
    private static final long LONGEST_WAIT_NANOS = 30_000_000_000L;

    /** How long a secondary waits for a time by itself before it asks the primary to come to it. */
    private static final long FOLLOWS_NANOS = 100_000_000;

    private final Member member;

    public Reading(Member member) {
        this.member = member;
    }

    /** The state to read a collection from. The caller closes it. */
    public Opened open(Operation operation, Namespace namespace) {
        return open(operation, namespace, namespace::equals);
    }

    /**
     * The same for who reads others too.
     *
     * @param concerned whether a collection is going to be read
     */
    Opened open(Operation operation, Namespace namespace, Predicate<Namespace> concerned) {
        member.settings().guard().arrive(operation, namespace);
        View view = view(operation, concerned);
        try {
            Optional<CollectionEntry> collection = view.find(namespace);
            if (snapshotTime(operation).isPresent() && !operation.isInTransaction()) {
                checkPlacedAsNow(operation, namespace, collection);
            } else {
                member.settings().guard().check(operation, namespace, collection);
            }
            collection.ifPresent(CollectionEntry::checkIsCollection);
            return new Opened(view, collection);
        } catch (RuntimeException e) {
            view.close();
            throw e;
        }
    }

    /** A router knows where documents are now; what was here then may be what it asks for, or not. */
    private void checkPlacedAsNow(Operation operation, Namespace namespace, Optional<CollectionEntry> then) {
        Optional<CollectionEntry> now = member.views().catalog().find(namespace);
        member.settings().guard().check(operation, namespace, now);
        boolean moved = !now.flatMap(CollectionEntry::ownership).equals(then.flatMap(CollectionEntry::ownership));
        if (moved && operation.options().shardVersion().isPresent()) {
            throw MIGRATION_CONFLICT.because(
                    "Chunks of %s have migrated since the snapshot's time. Retry with a new snapshot.", namespace);
        }
    }

    /** The time of the past that an operation asks for. */
    private static Optional<BsonTimestamp> snapshotTime(Operation operation) {
        return time(operation, "atClusterTime");
    }

    private static Optional<BsonTimestamp> time(Operation operation, String field) {
        return operation
                .options()
                .readConcern()
                .map(concern -> concern.get(field))
                .filter(BsonTimestamp.class::isInstance)
                .map(BsonTimestamp.class::cast);
    }

    /**
     * What a name stands for, if it is a user's view.
     *
     * @throws io.ostraka.core.error.CommandException 169 for a router, with the view resolved: it must read the collection itself
     */
    public Optional<ResolvedView> view(Operation operation, Namespace namespace) {
        Optional<CollectionEntry> entry = member.views().catalog().find(namespace);
        if (entry.isEmpty()
                && Buckets.isName(namespace)
                && operation.options().shardVersion().isPresent()) {
            // An empty answer would pass for an empty time series, in a dump too.
            throw NAMESPACE_NOT_FOUND.because(
                    "Cannot read buckets of %s: the collection is not on its database's primary shard. Query "
                            + "the time series collection instead.",
                    namespace);
        }
        if (entry.isEmpty() || !entry.get().isView()) {
            return Optional.empty();
        }
        member.settings().guard().arrive(operation, namespace);
        Optional<ResolvedView> resolved = ResolvedView.of(member.views().catalog(), namespace);
        if (operation.options().shardVersion().isPresent() && resolved.isPresent()) {
            throw resolved.get().forRouter(namespace);
        }
        return resolved;
    }

    /** How strings compare: as a command says, or as its collection does by itself. */
    public Collation collation(Namespace namespace, Optional<RawDocument> asked) {
        return collation(member, namespace, asked);
    }

    static Collation collation(Member member, Namespace namespace, Optional<RawDocument> asked) {
        if (asked.isPresent()) {
            return Collation.of(asked);
        }
        return member.views()
                .catalog()
                .find(namespace)
                .map(CollectionEntry::collation)
                .orElse(Collation.SIMPLE);
    }

    /** The state to read: the transaction's, where the operation is a statement of one. The caller closes it. */
    View view(Operation operation, Predicate<Namespace> concerned) {
        Optional<View> own = member.transactions().view(operation);
        if (own.isPresent()) {
            return own.get();
        }
        awaitConcern(operation);
        Optional<BsonTimestamp> time = snapshotTime(operation);
        if (time.isEmpty()) {
            awaitPrepared(operation, concerned);
            return member.view();
        }
        View past = at(time.get(), operation);
        try {
            return member.preparedReads().complete(past, time.get().getValue(), concerned, operation);
        } catch (RuntimeException e) {
            past.close();
            throw e;
        }
    }

    /** The state a transaction reads from now on: the present one, or that of the time its first statement asks for. */
    View begin(Operation operation, Overlay overlay) {
        Optional<BsonTimestamp> time = snapshotTime(operation);
        if (time.isEmpty()) {
            return member.views().open(overlay);
        }
        View past = at(time.get(), operation);
        try {
            return member.preparedReads().complete(past, time.get().getValue(), overlay, operation);
        } catch (RuntimeException e) {
            past.close();
            throw e;
        }
    }

    /** What the session has seen elsewhere of a transaction of several shards must be seen here. */
    void awaitPrepared(Operation operation, Predicate<Namespace> concerned) {
        if (time(operation, "afterClusterTime").isPresent()) {
            member.preparedReads()
                    .await(time(operation, "afterClusterTime").get().getValue(), concerned, operation);
        }
    }

    /** The same for a query that may put on disk what memory does not hold, if its client or else the member allows it. */
    RunContext spilling(RunContext context, boolean allowed, Operation operation) {
        boolean named = operation.request().find("allowDiskUse") != null;
        RunContext ruled = ruled(context, operation);
        return allowed && (named || member.parameters().diskUse()) ? ruled : ruled.with(SpillSpace.NONE);
    }

    /** What a query of this operation may know of the world. */
    public RunContext context(Operation operation) {
        return ruled(member.context(new DocumentCursor.Puller(operation)), operation);
    }

    /** With the indexes that an administrator has left to queries of this shape. */
    private static RunContext ruled(RunContext context, Operation operation) {
        return QuerySettings.carriedBy(operation.request())
                .map(settings -> context.with(new AllowedIndexes(QuerySettings.indexes(settings))))
                .orElse(context);
    }

    /**
     * Waits until the state may be read under the operation's read concern.
     *
     * @throws io.ostraka.core.error.CommandException 72 for a level that does not exist
     */
    public void awaitConcern(Operation operation) {
        Optional<RawDocument> concern = operation.options().readConcern();
        if (concern.isEmpty()) {
            return;
        }
        RawCursor level = concern.get().find("level");
        String name = level == null ? "local" : level.string();
        switch (name) {
            case "local", "majority", "available" -> {} // everything applied here is on a majority
            case "linearizable" -> member.noop(operation);
            case "snapshot" -> {} // of a time, which is asked for when the View is opened
            default -> throw ErrorCode.BAD_VALUE.because("Unrecognized readConcern level '%s'", name);
        }
        awaitTime(concern.get().get("afterClusterTime"), "afterClusterTime", operation);
    }

    private void awaitTime(BsonValue wanted, String field, Operation operation) {
        if (wanted instanceof BsonTimestamp time) {
            reach(time, "readConcern " + field, operation);
        }
    }

    /**
     * Waits until this member has applied a time, which the leader comes to by an entry that changes nothing where nobody
     * writes.
     *
     * @param what the time is, for messages
     * @throws io.ostraka.core.error.CommandException 72 for a time that is not yet, 262 if it is not reached in 30 s
     */
    void reach(BsonTimestamp time, String what, Operation operation) {
        if (Long.compareUnsigned(member.views().time(), time.getValue()) < 0) {
            // Another member's time: nothing here may ever come to it by itself.
            member.clock().heard(time, operation.client().ofCluster());
            if (Long.compareUnsigned(member.clock().reading().getValue(), time.getValue()) < 0) {
                throw INVALID_OPTIONS.because("%s value must not be greater than the current clusterTime", what);
            }
            if (member.isLeader()) {
                member.noopAfter(time, operation);
            } else if (!operation.waitFor(member.views().progress().reaches(time.getValue()), FOLLOWS_NANOS)) {
                member.set().askForNoop(operation);
            }
        }
        operation.await(
                member.views().progress().reaches(time.getValue()),
                LONGEST_WAIT_NANOS,
                () -> EXCEEDED_TIME_LIMIT.because(
                        "Timed out waiting for this member to reach the session's afterClusterTime. Retry, or "
                                + "read without causal consistency."));
    }

    /**
     * The state of a time: one that is kept, the present, or that which is left next.
     *
     * @throws io.ostraka.core.error.CommandException 239 where something later was applied and nobody had asked for it before
     */
    View at(BsonTimestamp time, Operation operation) {
        long wanted = time.getValue();
        member.views().cuts().want(wanted);
        try {
            Optional<View> kept = member.views().at(wanted);
            if (kept.isPresent()) {
                return kept.get();
            }
            if (Long.compareUnsigned(member.views().time(), wanted) <= 0) {
                reach(new BsonTimestamp(wanted + 1), "readConcern atClusterTime", operation);
            }
            return member.views()
                    .at(wanted)
                    .orElseThrow(() -> SNAPSHOT_TOO_OLD.because(
                            "Read timestamp (%d, %d) is older than the oldest available timestamp. Snapshots are "
                                    + "retained for one minute; start a new one.",
                            Integer.toUnsignedLong(time.getTime()), Integer.toUnsignedLong(time.getInc())));
        } finally {
            member.views().cuts().unwant(wanted);
        }
    }
}
