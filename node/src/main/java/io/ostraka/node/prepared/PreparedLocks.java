package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.lock.LockRecord;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.View;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The transactions that are prepared and not decided, with their locks, under one leadership: at most one a session. Safe
 * for many threads.
 */
public final class PreparedLocks {
    /** One of them. */
    public record Held(RawDocument lsid, long number, LockSet locks, CompletableFuture<Void> decided) {}

    private final LockTables tables;
    private final Map<RawDocument, Held> bySession = new ConcurrentHashMap<>();
    private final Map<Integer, Long> highestRecords = new HashMap<>();
    private final int highestIdent;

    /** Takes the locks of all that earlier leaders have prepared, before anybody else may have one. */
    public PreparedLocks(LockTables tables, View view) {
        this.tables = tables;
        int highest = view.catalog().highestIdent();
        for (PreparedTransaction transaction : view.prepared()) {
            PreparedRecord record = PreparedRecord.read(view, transaction);
            LockSet locks = LockRecord.take(tables, record.locks());
            locks.eachDocument((collection, id) -> highestRecords.merge(collection, id.number(), Math::max));
            highest = Math.max(highest, record.highestIdent());
            add(transaction.id().lsid(), transaction.id().number(), locks);
        }
        highestIdent = highest;
        tables.leadership().whenOver(this::over);
    }

    private void over() {
        bySession.values().forEach(held -> held.decided.complete(null));
    }

    /** The greatest ident that is given away, to what earlier leaders' transactions have made too. */
    public int highestIdent() {
        return highestIdent;
    }

    /** The greatest number of a document that earlier leaders' transactions will put into a collection, or 0. */
    public long highestRecord(int collection) {
        return highestRecords.getOrDefault(collection, 0L);
    }

    /** The one of a session, with this number. */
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

    /** It is committed or aborted, and what it held is free. */
    public void decided(Held held) {
        bySession.remove(held.lsid, held);
        held.locks.close();
        boolean unused = held.decided.complete(null);
    }

    /**
     * Locks a session for something of this number. What the session has prepared before under a lower one must be decided
     * first, and that needs the session too.
     */
    public LockSet session(RawDocument lsid, long number, Operation operation) {
        while (true) {
            LockSet session = tables.begin().session(lsid, operation);
            Held before = bySession.get(lsid);
            if (before == null || before.number >= number) {
                return session;
            }
            session.close();
            tables.await(before.decided, operation);
        }
    }
}
