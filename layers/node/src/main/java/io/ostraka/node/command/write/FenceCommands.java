package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.command.request.write.FenceRequests.Acquire;
import io.ostraka.command.request.write.FenceRequests.Renew;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.WriteFences;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.RunContext;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sets and ends the {@link WriteFences} that routers request. Thread-safe. */
@NullMarked
public final class FenceCommands {
    private final WriteUnits units;
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final SnapshotOpener reading;

    public FenceCommands(WriteUnits units, Snapshots snapshots, PlacementGuard guard, SnapshotOpener reading) {
        this.units = units;
        this.snapshots = snapshots;
        this.guard = guard;
        this.reading = reading;
    }

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(Acquire.NAME, CommandRequirements.Kind.READ, Acquire::parse)
                        .handleRaw((request, operation) -> {
                            PrimaryState primary = units.primary();
                            boolean held = acquire(primary, request, operation);
                            return reply(Acquire.HELD, held, primary)
                                    .put(Acquire.PROMISED, held && promise(primary, request, operation))
                                    .build();
                        }),
                CommandSpec.internal(Renew.NAME, CommandRequirements.Kind.CONTROL, Renew::parse)
                        .handleRaw((request, operation) -> {
                            PrimaryState primary = units.primary();
                            RawBuilder reply =
                                    reply(Renew.INTACT, renew(primary.fences(), request, operation), primary);
                            addLastChange(reply, primary, request.namespace(), operation);
                            return reply.build();
                        }));
    }

    private static RawBuilder reply(String field, boolean value, PrimaryState primary) {
        return new RawBuilder()
                .put(field, value)
                .put(FenceRequests.TERM, primary.leadership().term());
    }

    private void addLastChange(RawBuilder reply, PrimaryState primary, Namespace namespace, Operation operation) {
        Optional<CollectionEntry> collection = snapshots.catalog().find(namespace);
        long now = operation.deadline().clock().nanos();
        if (collection.isPresent()) {
            primary.fences()
                    .promises()
                    .lastChangeNanos(collection.get().ident())
                    .ifPresent(then -> reply.put(Renew.SINCE_CHANGE_NANOS, now - then));
        }
    }

    /** Returns whether the fence comes with a promise. A transaction that an earlier primary has prepared may change a key. */
    private boolean promise(PrimaryState primary, Acquire request, Operation operation) {
        Optional<CollectionEntry> collection = snapshots.catalog().find(request.namespace());
        long now = operation.deadline().clock().nanos();
        if (collection.isEmpty()
                || !DataFormat.KEY_PROMISES.isAllowedIn(StoredFormat.read(snapshots))
                || !primary.fences().promises().promise(collection.get().ident(), now)
                || snapshots.prepared().stream()
                        .anyMatch(each -> Long.compareUnsigned(each.time(), primary.firstTime()) <= 0)) {
            return false;
        }
        try {
            // A successor keeps only the promises from before its election.
            units.confirmLeadership(primary, operation);
            return true;
        } catch (CommandException unconfirmed) {
            return false;
        }
    }

    /** Returns false rather than wait for a critical section, which may be waiting for the same write's fence on another shard. */
    private boolean acquire(PrimaryState primary, Acquire request, Operation operation) {
        Namespace namespace = request.namespace();
        if (snapshots
                .catalog()
                .find(namespace)
                .filter(CollectionEntry::hasCriticalSection)
                .isPresent()) {
            return false;
        }
        guard.arrive(operation, namespace);
        Optional<CollectionEntry> collection = snapshots.catalog().find(namespace);
        guard.check(operation, namespace, collection);
        if (collection.isEmpty()) {
            return true;
        }
        int ident = collection.get().ident();
        if (primary.fences()
                .hasEarlierKeyChange(
                        ident, request.waitedNanos(), operation.deadline().clock())) {
            return false;
        }
        WriteUnit exclusion = units.begin(primary);
        if (!exclusion.excludeMigrations(collection.get(), operation)) {
            exclusion.close();
            return false;
        }
        List<RecordId> running = primary.fences()
                .add(
                        request.id(),
                        ident,
                        exclusion.locks(),
                        operation.deadline().clock());
        try {
            guard.check(operation, namespace, snapshots.catalog().find(namespace));
            awaitKeyChanges(primary, collection.get(), running, scope(request, operation), operation);
            return true;
        } catch (RuntimeException failed) {
            var _ = primary.fences().release(request.id());
            throw failed;
        }
    }

    /** A key change of a document that does not match is like a concurrent insert, which the write may or may not reach. */
    private void awaitKeyChanges(
            PrimaryState primary,
            CollectionEntry collection,
            List<RecordId> running,
            ReadScope scope,
            Operation operation) {
        for (RecordId record : running) {
            Optional<RawDocument> committed;
            try (Snapshot snapshot = snapshots.open()) {
                committed = snapshot.document(collection, record);
            }
            // A time series matches by a rewritten filter.
            if (collection.isTimeSeries() || committed.map(scope::mayMatch).orElse(true)) {
                try (LockSet waiting = primary.locks().begin()) {
                    waiting.document(
                            collection.ident(),
                            record,
                            committed.flatMap(found -> DocumentOwnership.storedKey(collection, found)),
                            operation);
                }
            }
        }
        // An earlier primary may have prepared a key change.
        PreparedReads.await(snapshots, PreparedReads.ANY_TIME, scope, operation);
    }

    /** Parses the filter only if it meets a document. If it is invalid, the write itself reports that. */
    private ReadScope scope(Acquire request, Operation operation) {
        AtomicReference<@Nullable ReadScope> parsed = new AtomicReference<>();
        return new ReadScope(
                request.namespace()::equals,
                document -> Objects.requireNonNull(
                                parsed.updateAndGet(known -> known != null ? known : parse(request, operation)))
                        .mayMatch(document));
    }

    private ReadScope parse(Acquire request, Operation operation) {
        RunContext context =
                reading.context(operation).with(reading.collation(request.namespace(), request.collation()));
        return ReadScope.of(
                request.namespace(),
                FilterParser.parseQuery(
                        request.filter(), Variables.of(request.let().toBson(), context)),
                () -> context);
    }

    private boolean renew(WriteFences fences, Renew request, Operation operation) {
        boolean held = request.releases()
                ? fences.release(request.id())
                : fences.renew(request.id(), operation.deadline().clock());
        Optional<CollectionEntry> collection = snapshots.catalog().find(request.namespace());
        if (held || collection.isEmpty()) {
            return true;
        }
        if (!request.releases()) {
            fences.promises()
                    .extend(
                            collection.get().ident(),
                            operation.deadline().clock().nanos());
        }
        return !fences.hasAdmittedKeyChange(collection.get().ident());
    }
}
