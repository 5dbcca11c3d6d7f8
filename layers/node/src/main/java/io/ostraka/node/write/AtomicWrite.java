package io.ostraka.node.write;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The server's own writes: documents of several collections, what this shard owns, and counters, evaluated under locks and
 * applied in <b>one</b> proposal or not at all. Safe for many threads.
 */
public final class AtomicWrite {
    private final WriteParts parts;
    private final long lockTimeoutNanos;

    public AtomicWrite(WriteParts parts) {
        this(parts, Timeouts.LOCK.nanos());
    }

    private AtomicWrite(WriteParts parts, long lockTimeoutNanos) {
        this.parts = parts;
        this.lockTimeoutNanos = lockTimeoutNanos;
    }

    /** Returns a writer that fails with LockTimeout after waiting this long for a collection's lock. */
    public AtomicWrite withLockTimeout(long nanos) {
        return new AtomicWrite(parts, nanos);
    }

    /** Gives a collection the layout of its shard key, unless it has records. Only a change takes the exclusive lock. */
    public void adoptLayout(Namespace namespace, UUID uuid, ShardKey key, Operation operation) {
        Function<View, Optional<CatalogChange.SetOrder>> change = view -> view.find(namespace)
                .filter(entry -> entry.uuid().equals(uuid) && view.totals(entry).documents() == 0)
                .flatMap(entry -> {
                    Optional<RecordOrder> order = RecordOrder.choose(
                            entry, Optional.of(key), parts.format().getAsInt());
                    return order.equals(entry.order())
                            ? Optional.empty()
                            : Optional.of(new CatalogChange.SetOrder(entry.ident(), order));
                });
        try (View view = parts.views().open()) {
            if (change.apply(view).isEmpty()) {
                return;
            }
        }
        run(List.of(namespace), List.of(), operation, write -> {
            change.apply(write.view).ifPresent(write.changes::catalog);
            return null;
        });
    }

    /** What is decided under the locks. Throwing leaves everything as it was. */
    @FunctionalInterface
    public interface Body<T> {
        T evaluate(Evaluation evaluation);
    }

    /**
     * Runs a body and proposes what it collected.
     *
     * @param collections those whose documents it reads to decide, or writes: nobody else writes them meanwhile
     * @param ownershipOf those whose ownership it changes: their documents are written by others meanwhile
     * @return what the body returned, once everything is applied
     */
    public <T> T run(
            Collection<Namespace> collections, Collection<Namespace> ownershipOf, Operation operation, Body<T> body) {
        return run(collections, ownershipOf, operation, operation, body);
    }

    /**
     * Runs a body as {@link #run} does, but the deadline applies only until the write is proposed. A timeout therefore means
     * that nothing was written. Only a kill or a step-down leaves the outcome unknown.
     */
    public <T> T runToOutcome(Collection<Namespace> collections, Operation operation, Body<T> body) {
        return run(collections, List.of(), operation, operation.unhurried(), body);
    }

    private <T> T run(
            Collection<Namespace> collections,
            Collection<Namespace> ownershipOf,
            Operation operation,
            Operation onceProposed,
            Body<T> body) {
        Term term = parts.terms().current();
        operation.checkAlive(); // a task of an earlier leadership must not write in this one
        Set<Namespace> shared = new HashSet<>(ownershipOf);
        shared.removeAll(collections);
        LockSet locks =
                term.locks().begin().limitCollectionWait(lockTimeoutNanos).collections(shared, collections, operation);
        boolean proposed = false;
        try {
            locks.ownership(ownershipOf, operation);
            try (View view = parts.views().open()) {
                Evaluation evaluation = new Evaluation(term, view, Set.copyOf(collections), Set.copyOf(ownershipOf));
                evaluation.changes.disk().markOfServer();
                T result = body.evaluate(evaluation);
                evaluation.unique.values().forEach(UniqueCheck::close);
                if (evaluation.changes.isEmpty()) {
                    operation.writes().clearTime();
                    return result;
                }
                proposed = true;
                var outcome = parts.proposer().submit(locks, evaluation.changes, operation);
                parts.proposer().await(locks, outcome, evaluation.changes, onceProposed);
                return result;
            }
        } finally {
            if (!proposed) {
                locks.close();
            }
        }
    }

    /** The state under the locks, and what is to become of it. One thread, within the body only. */
    public final class Evaluation {
        private final Term term;
        private final View view;
        private final Set<Namespace> collections;
        private final Set<Namespace> ownershipOf;
        private final ChangeList changes = parts.changes();
        private final Map<Namespace, CollectionEntry> entries = new HashMap<>();
        private final Map<Namespace, UniqueCheck> unique = new HashMap<>();
        private final Map<Namespace, Map<KeyString, Pending>> written = new HashMap<>();

        /** A document this evaluation has written; gone where there is none. */
        private record Pending(RecordId id, Optional<RawDocument> document) {}

        private Evaluation(Term term, View view, Set<Namespace> collections, Set<Namespace> ownershipOf) {
            this.term = term;
            this.view = view;
            this.collections = collections;
            this.ownershipOf = ownershipOf;
        }

        /** The state before this evaluation. */
        public View view() {
            return view;
        }

        /** The reading this proposal is made with; its cluster time will be at least that. */
        public long reading() {
            return parts.proposer().reading();
        }

        /** Applies the disk reserve to a large document whose content comes from a client. */
        public void checkDiskFor(RawDocument document) {
            parts.proposer().checkDiskFor(document);
        }

        private Optional<CollectionEntry> find(Namespace namespace) {
            Check.that(
                    collections.contains(namespace), "documents are read and written in collections that were named");
            CollectionEntry made = entries.get(namespace);
            return made != null ? Optional.of(made) : view.catalog().find(namespace);
        }

        /** A document by its {@code _id}, with what this evaluation has written. */
        public Optional<RawDocument> get(Namespace namespace, BsonValue id) {
            return located(namespace, KeyString.of(id)).flatMap(Pending::document);
        }

        private Optional<Pending> located(Namespace namespace, KeyString id) {
            Pending pending = written.getOrDefault(namespace, Map.of()).get(id);
            if (pending != null) {
                return Optional.of(pending);
            }
            return find(namespace)
                    .flatMap(entry -> Lookup.byId(view, entry, id))
                    .map(found -> new Pending(found.id(), Optional.of(found.document())));
        }

        /** Stores a document in place of the one with its {@code _id}, if there is one. The collection is made if it is missing. */
        public void put(Namespace namespace, RawDocument document) {
            put(namespace, document, NewDocument.MAX_BYTES);
        }

        /** Stores a document under a size limit other than that for clients. */
        public void put(Namespace namespace, RawDocument document, int maxBytes) {
            RawDocument prepared = NewDocument.prepare(document, maxBytes, parts.ids(), this::reading)
                    .compact();
            CollectionEntry entry = find(namespace).orElseGet(() -> create(namespace));
            List<DocumentKeys> keys = parts.indexer().keys(entry, prepared);
            KeyString id = keys.getFirst().keys().iterator().next();
            Optional<Pending> existing = located(namespace, id);
            UniqueCheck check = unique.computeIfAbsent(namespace, _ -> new UniqueCheck(view, entry));
            if (existing.isPresent() && existing.get().document().isPresent()) {
                RecordId record = existing.get().id();
                RawDocument before = existing.get().document().get();
                List<DocumentKeys> keysBefore = parts.indexer().keys(entry, before);
                check.take(record, keys, keysBefore);
                changes.update(entry, record, before, prepared, keysBefore, keys, true);
                remember(namespace, id, new Pending(record, Optional.of(prepared)));
            } else {
                RecordId record = term.nextRecord(entry, prepared);
                check.take(record, keys, List.of());
                changes.insert(entry, record, prepared, keys, true);
                remember(namespace, id, new Pending(record, Optional.of(prepared)));
            }
        }

        public void put(Namespace namespace, BsonDocument document) {
            put(namespace, RawDocument.of(document));
        }

        /** Deletes the document of an {@code _id}; false if there is none. */
        public boolean delete(Namespace namespace, BsonValue id) {
            KeyString key = KeyString.of(id);
            Optional<Pending> existing = located(namespace, key);
            if (existing.isEmpty() || existing.get().document().isEmpty()) {
                return false;
            }
            CollectionEntry entry = find(namespace).orElseThrow();
            RawDocument before = existing.get().document().get();
            List<DocumentKeys> keys = parts.indexer().keys(entry, before);
            unique.computeIfAbsent(namespace, _ -> new UniqueCheck(view, entry))
                    .free(existing.get().id(), keys);
            changes.delete(entry, existing.get().id(), before, keys, true);
            remember(namespace, key, new Pending(existing.get().id(), Optional.empty()));
            return true;
        }

        private void remember(Namespace namespace, KeyString id, Pending pending) {
            written.computeIfAbsent(namespace, _ -> new HashMap<>()).put(id, pending);
        }

        private CollectionEntry create(Namespace namespace) {
            UUID uuid = parts.ids().uuid();
            CollectionEntry entry =
                    CollectionEntry.fresh(term.nextIdent(), term.nextIdent(), namespace, uuid, new BsonDocument());
            changes.catalog(new CatalogChange.Create(entry));
            changes.command(
                    namespace, Optional.of(uuid), new BsonDocument("create", new BsonString(namespace.collection())));
            entries.put(namespace, entry);
            return entry;
        }

        private CollectionEntry owned(Namespace namespace) {
            Check.that(
                    ownershipOf.contains(namespace) || collections.contains(namespace),
                    "ownership is changed of collections that were named");
            return view.catalog()
                    .find(namespace)
                    .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("ns does not exist: %s", namespace));
        }

        /** What this shard owns of a collection, before this evaluation. */
        public Optional<Ownership> ownership(Namespace namespace) {
            return owned(namespace).ownership();
        }

        /** Changes what this shard owns; see {@link #disown} for the documents. */
        public void setOwnership(Namespace namespace, Optional<Ownership> ownership) {
            changes.catalog(new CatalogChange.SetOwnership(owned(namespace).ident(), ownership));
        }

        /** So many more documents are here and not owned; negative where they have become owned. */
        public void disown(Namespace namespace, DocumentSum documents) {
            changes.disown(owned(namespace), documents);
        }

        /** Turns a collection into a resharding copy, of which this shard owns no document. Both names must be locked. */
        public void demote(Namespace namespace, Namespace copy, UUID uuid, Ownership ownership) {
            CollectionEntry source = owned(namespace);
            changes.catalog(new CatalogChange.Rename(source.ident(), copy));
            changes.catalog(new CatalogChange.SetUuid(source.ident(), uuid));
            changes.catalog(new CatalogChange.SetOwnership(source.ident(), Optional.of(ownership)));
            changes.disown(source, view.totals(source).ownedSum());
        }

        /** Gives a resharding copy a name that is free by now, and owns all its documents. Both names must be locked. */
        public void promote(Namespace target, Namespace by, Ownership ownership) {
            CollectionEntry source = owned(by);
            Totals totals = view.totals(source);
            changes.catalog(new CatalogChange.Rename(source.ident(), target));
            changes.catalog(new CatalogChange.SetOwnership(source.ident(), Optional.of(ownership)));
            changes.disown(source, totals.notOwned().negated());
        }

        /** Takes a collection away with all its documents, if it is there. No change stream hears of it. */
        public void drop(Namespace namespace) {
            find(namespace).ifPresent(entry -> changes.catalog(new CatalogChange.Drop(entry.ident())));
        }

        /** Whether oplog rows of a collection hold the document before. */
        public void setPreImages(Namespace namespace, boolean on) {
            changes.catalog(new CatalogChange.SetPreImages(owned(namespace).ident(), on));
        }

        /** A row in the oplog that changes nothing. */
        public void command(Namespace namespace, BsonDocument command) {
            changes.command(namespace, Optional.empty(), command);
        }

        /** A row that says nothing but its time. */
        public void noop(Namespace namespace, BsonDocument message) {
            changes.noop(namespace, message);
        }
    }

    /** Commits a no-op. When it returns, every earlier committed write has been applied. */
    public void noop(Operation operation) {
        note(new BsonDocument("msg", new BsonString("noop")), operation);
    }

    /** Commits a no-op with a message in its oplog entry. */
    public void note(BsonDocument message, Operation operation) {
        parts.proposer().checkDiskFor(RawDocument.of(message));
        run(List.of(), List.of(), operation, write -> {
            write.noop(new Namespace("admin", "noop"), message);
            return null;
        });
    }
}
