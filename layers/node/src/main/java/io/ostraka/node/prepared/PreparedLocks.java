package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.lock.LockRecord;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.Snapshot;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** The locks of the prepared transactions in one term, at most one per session. Thread-safe. */
@NullMarked
public final class PreparedLocks {
    /** A prepared transaction and its locks. */
    public record Held(RawDocument lsid, long number, LockSet locks, CompletableFuture<Void> decided) {}

    private final LockTables tables;
    private final Map<RawDocument, Held> bySession = new ConcurrentHashMap<>();
    private final Map<Integer, Long> highestRecords = new HashMap<>();
    private final int highestIdent;
    private final CompletableFuture<Void> inheritedDecided;

    /** Reacquires the locks of transactions that earlier primaries prepared, before any other write can run. */
    public PreparedLocks(LockTables tables, Snapshot snapshot) {
        this.tables = tables;
        int highest = snapshot.catalog().highestIdent();
        for (PreparedTransaction transaction : snapshot.prepared()) {
            PreparedRecord record = PreparedRecord.read(snapshot, transaction);
            LockSet locks = LockRecord.take(tables, record.locks());
            locks.eachDocument((collection, id) -> highestRecords.merge(collection, id.number(), Math::max));
            highest = Math.max(highest, record.highestIdent());
            add(transaction.id().lsid(), transaction.id().number(), locks);
        }
        highestIdent = highest;
        inheritedDecided = CompletableFuture.allOf(
                bySession.values().stream().map(Held::decided).toArray(CompletableFuture<?>[]::new));
        tables.leadership().whenOver(this::over);
    }

    private void over() {
        bySession.values().forEach(held -> held.decided.complete(null));
    }

    /** The highest collection or index identifier in use, including those of prepared transactions. */
    public int highestIdent() {
        return highestIdent;
    }

    /** The highest record ID that an inherited prepared transaction writes in a collection, or 0. */
    public long highestRecord(int collection) {
        return highestRecords.getOrDefault(collection, 0L);
    }

    /** Whether a transaction that an earlier primary prepared is still undecided. */
    public boolean hasInherited() {
        return !inheritedDecided.isDone();
    }

    /** Returns a session's prepared transaction if it has this number. */
    public Optional<Held> find(RawDocument lsid, long number) {
        return Optional.ofNullable(bySession.get(lsid)).filter(held -> held.number == number);
    }

    public void add(RawDocument lsid, long number, LockSet locks) {
        locks.keep();
        bySession.put(lsid, new Held(lsid, number, locks, new CompletableFuture<>()));
        if (tables.leadership().isOver()) {
            over();
        }
    }

    /** Releases the locks of a transaction that has committed or aborted. */
    public void decided(Held held) {
        bySession.remove(held.lsid, held);
        held.locks.close();
        var _ = held.decided.complete(null);
    }

    /** Locks a session, after waiting without the lock for the decision on its earlier prepared transaction. */
    public LockSet session(RawDocument lsid, long number, Operation operation) {
        while (true) {
            LockSet session = tables.begin().session(lsid, operation);
            Held before = bySession.get(lsid);
            if (before == null || before.number >= number) {
                return session;
            }
            session.close();
            tables.await(before.decided, before.locks, operation);
        }
    }
}
