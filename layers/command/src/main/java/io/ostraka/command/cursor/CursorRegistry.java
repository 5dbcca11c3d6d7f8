package io.ostraka.command.cursor;

import static io.ostraka.core.error.ErrorCode.CURSOR_IN_USE;
import static io.ostraka.core.error.ErrorCode.CURSOR_KILLED;
import static io.ostraka.core.error.ErrorCode.CURSOR_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.RESOURCE_EXHAUSTED;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Connection;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.wire.server.ServerResources;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.Document;

/**
 * The open cursors of a process, limited in number, memory and idle time. A cursor serves one request at a time. Thread-safe.
 */
public final class CursorRegistry implements AutoCloseable, ServerResources {
    /** The maximum number of open cursors, and their idle timeout. */
    public record Limits(int maxOpen, Duration idle) {
        public static final Limits DEFAULT = new Limits(50_000, Duration.ofMinutes(10));
    }

    /** A cursor's description for {@code currentOp} and {@code serverStatus}. */
    public record Shown(long id, String namespace, Optional<RawDocument> lsid, RawDocument opened, boolean pinned) {}

    /** The registry entry, operation, snapshot and iterators of any cursor. */
    private static final long BASE_BYTES = 4 << 10;

    private final CursorMemory charges;
    private final Limits limits;
    private final Clock clock;
    private final Ids ids;
    private final Map<Long, Entry> open = new ConcurrentHashMap<>();

    /** Its monitor is held while a cursor is added to or removed from both this and {@link #open}. */
    private final CursorIndex index = new CursorIndex();

    private final LongAdder totalOpened = new LongAdder();
    private final LongAdder timedOut = new LongAdder();
    private volatile Duration idle;
    private volatile boolean closed;

    public CursorRegistry(Limits limits, Clock clock, Ids ids) {
        this.limits = limits;
        charges = new CursorMemory(MemoryPool.HEAP, limits.maxOpen());
        idle = limits.idle();
        this.clock = clock;
        this.ids = ids;
    }

    /** Sets the idle timeout. */
    public void keepIdle(Duration longest) {
        idle = longest;
    }

    /** Returns the first batch, and registers the cursor unless it is exhausted or {@code single} is set. */
    public RawDocument open(
            OpenCursor cursor,
            String namespace,
            BatchReply batch,
            boolean single,
            boolean noTimeout,
            Operation operation) {
        totalOpened.add(operation.isAnalysis() ? 0 : 1);
        boolean keep = false;
        try {
            boolean ended = cursor.fill(batch.chargedTo(operation, single), operation);
            if (ended || single) {
                return batch.finish(0);
            }
            long id = add(new Entry(cursor, namespace, operation, noTimeout), operation);
            keep = true;
            return batch.finish(id);
        } finally {
            if (!keep) {
                cursor.close();
            }
        }
    }

    private long add(Entry entry, Operation operation) {
        if (closed || open.size() >= limits.maxOpen()) {
            throw RESOURCE_EXHAUSTED.because(
                    "Cannot open a cursor: the limit of %d is reached. Close unused cursors.", open.size());
        }
        entry.reserveBuffers(operation);
        entry.usedAt = clock.nanos();
        while (true) {
            long id = ids.random() & Long.MAX_VALUE;
            synchronized (index) {
                if (id != 0 && open.putIfAbsent(id, entry) == null) {
                    index.add(id, entry.owners);
                    return id;
                }
            }
        }
    }

    private Optional<Entry> remove(long id) {
        synchronized (index) {
            Optional<Entry> removed = Optional.ofNullable(open.remove(id));
            removed.ifPresent(entry -> index.remove(id, entry.owners));
            return removed;
        }
    }

    private List<Long> ownedBy(CursorIndex.Owner owner) {
        synchronized (index) {
            return index.of(owner);
        }
    }

    /** Continues a cursor: {@code getMore}. */
    public RawDocument next(long id, String namespace, int maxDocuments, Operation operation) {
        Entry entry = open.get(id);
        if (entry == null) {
            throw CURSOR_NOT_FOUND.because("cursor id %d not found", id);
        }
        if (!entry.namespace.equals(namespace)) {
            throw UNAUTHORIZED.because(
                    "Requested getMore on namespace '%s', but cursor belongs to a different namespace %s",
                    namespace, entry.namespace);
        }
        entry.checkSession(id, operation);
        operation.memory().expect(entry.workingBytes);
        entry.take(id, operation);
        operation.examined().continues(new OperationStats.Cursor(id, entry.opened, entry.noTimeout));
        entry.shape.ifPresent(operation.examined()::setShape);
        entry.tenant.ifPresent(operation.examined()::setTenant);
        entry.durationTotals.forEach(operation.examined()::chargeDurationTo);
        if (entry.inPlaceOfShards) {
            operation.examined().markInPlaceOfShards();
        }
        operation.writes().markUnrepeatable();
        boolean ended = true;
        try {
            BatchReply batch = BatchReply.next(namespace, maxDocuments).chargedTo(operation, false);
            boolean exhausted = entry.cursor.fill(batch, operation);
            if (!exhausted) {
                entry.reserveBuffers(operation);
            }
            ended = exhausted;
            return batch.finish(ended ? 0 : id);
        } finally {
            entry.usedAt = clock.nanos();
            entry.nanosLeft = operation.deadline().nanosLeft();
            if (entry.giveBack(ended)) {
                var _ = remove(id);
                entry.close();
            }
        }
    }

    /** Returns the deadline of a cursor's next batch, if the {@code maxTimeMS} of its query limits all batches together. */
    public Optional<Deadline> nextDeadline(long id) {
        return Optional.ofNullable(open.get(id))
                .filter(entry -> entry.timeLimited)
                .map(entry -> new Deadline(clock, clock.nanos() + entry.nanosLeft));
    }

    /** A router enforces the limit for its shards. Cursors that wait for new data have none, and a default limits one request. */
    private static boolean limitsAllBatches(Operation opener) {
        RawDocument request = opener.request();
        return !opener.deadline().isNever()
                && !opener.client().ofCluster()
                && (opener.command().equals("find") || opener.command().equals("aggregate"))
                && !(request.get("tailable") instanceof BsonBoolean tailable && tailable.getValue())
                && !(request.get("tailable") instanceof BsonNumber flag && flag.doubleValue() != 0)
                && !RetryLabels.opensChangeStream(request)
                && request.find("usesDefaultMaxTimeMS") == null;
    }

    /** Kills a cursor, or returns false if it is unknown. A cursor in use closes when its request ends. */
    public boolean kill(long id) {
        Optional<Entry> removed = remove(id);
        removed.filter(Entry::end).ifPresent(Entry::close);
        return removed.isPresent();
    }

    /** Ends a cursor if it is of that namespace: {@code killCursors}. */
    public boolean kill(long id, String namespace) {
        Entry entry = open.get(id);
        return entry != null && entry.namespace.equals(namespace) && kill(id);
    }

    /** Returns the client that opened a cursor, with its user and permit. */
    public Optional<Client> opener(long id) {
        return Optional.ofNullable(open.get(id)).map(entry -> entry.owner);
    }

    /** Ends all cursors of a session. */
    public void killSession(RawDocument lsid) {
        ownedBy(new CursorIndex.OfSession(lsid)).forEach(this::kill);
    }

    /** Kills the cursors that were opened on a connection. */
    public void killOpenedOn(Connection connection) {
        ownedBy(new CursorIndex.OfConnection(connection)).forEach(this::kill);
    }

    /** Returns the commands of the open cursors that were opened on a connection. */
    public Stream<RawDocument> openedOn(Connection connection) {
        return ownedBy(new CursorIndex.OfConnection(connection)).stream()
                .flatMap(id -> originatingCommand(id).stream());
    }

    /** Ends the cursors that were opened in a transaction. */
    public void killTransaction(RawDocument lsid, long number) {
        ownedBy(new CursorIndex.OfTransaction(lsid, number)).forEach(this::kill);
    }

    /** Closes the cursors that have timed out. */
    @Override
    public void closeIdle() {
        long now = clock.nanos();
        timedOut.add(killIf(entry -> !entry.noTimeout && entry.user == null && now - entry.usedAt > idle.toNanos()));
    }

    private int killIf(Predicate<Entry> which) {
        List<Long> found = new ArrayList<>();
        open.forEach((id, entry) -> {
            if (which.test(entry)) {
                found.add(id);
            }
        });
        found.forEach(this::kill);
        return found.size();
    }

    /** Returns {@code serverStatus.metrics.cursor}. */
    public BsonDocument metrics() {
        Document current = new Document("total", (long) open.size())
                .append(
                        "noTimeout",
                        open.values().stream().filter(entry -> entry.noTimeout).count())
                .append(
                        "pinned",
                        open.values().stream()
                                .filter(entry -> entry.user != null)
                                .count());
        return new Document("timedOut", timedOut.sum())
                .append("totalOpened", totalOpened.sum())
                .append("open", current)
                .toBsonDocument();
    }

    public int count() {
        return open.size();
    }

    public List<Shown> all() {
        List<Shown> all = new ArrayList<>();
        open.forEach(
                (id, entry) -> all.add(new Shown(id, entry.namespace, entry.lsid, entry.opened, entry.user != null)));
        return List.copyOf(all);
    }

    @Override
    public void close() {
        closed = true;
        killIf(entry -> true);
    }

    private final class Entry {
        private final OpenCursor cursor;
        private final String namespace;
        private final Optional<RawDocument> lsid;
        private final OptionalLong transaction;
        private final RawDocument opened;
        private final Optional<RequestShape> shape;
        private final Optional<Tenant> tenant;
        private final List<LongAdder> durationTotals;
        private final boolean noTimeout;
        private final boolean inPlaceOfShards;
        private final Client owner;
        private final List<CursorIndex.Owner> owners;
        private final boolean timeLimited;
        private volatile long nanosLeft;
        private volatile long usedAt;
        private volatile Operation user;
        private boolean ended;
        private final CursorMemory.Charge memory;
        private long queryBytes;
        private long expandedBytes;

        /** The most that its batches have needed for documents. A batch without large ones resets it. */
        private volatile long workingBytes;

        Entry(OpenCursor cursor, String namespace, Operation opener, boolean noTimeout) {
            owner = opener.client();
            owners = CursorIndex.ownersOf(opener);
            memory = charges.new Charge(owner.user());
            this.cursor = cursor;
            this.namespace = namespace;
            this.lsid = opener.options().lsid();
            this.transaction = opener.isInTransaction() ? opener.options().txnNumber() : OptionalLong.empty();
            this.opened = opener.request();
            shape = opener.examined().shape();
            tenant = opener.examined().tenant();
            durationTotals = opener.examined().durationTotals();
            this.noTimeout = noTimeout;
            timeLimited = limitsAllBatches(opener);
            nanosLeft = opener.deadline().nanosLeft();
            inPlaceOfShards = opener.examined().isInPlaceOfShards();
        }

        /** Charges what the cursor holds between requests, including its first and its latest request. */
        void reserveBuffers(Operation latest) {
            MemoryAccount request = latest.memory();
            long requestBytes = latest.request().array().length + ParsedSize.retained(request.parsedBytes());
            queryBytes += request.held(MemoryUse.OPERATORS) - request.expandedBytes();
            expandedBytes = Math.max(expandedBytes, request.expandedBytes());
            long used = request.held(MemoryUse.DOCUMENTS) + request.held(MemoryUse.DECODED);
            workingBytes = used == 0 ? 0 : Math.max(workingBytes, used);
            long fixedBytes = BASE_BYTES + Math.max(0, queryBytes) + expandedBytes + requestBytes;
            if (user == null) {
                queryBytes += requestBytes;
            }
            memory.resize(fixedBytes + cursor.bufferedBytes());
        }

        void close() {
            memory.close();
            cursor.close();
        }

        boolean isOf(long number) {
            return transaction.isPresent() && transaction.getAsLong() == number;
        }

        void checkSession(long id, Operation operation) {
            boolean inOther = operation.isInTransaction()
                    ? !isOf(operation.options().txnNumber().orElseThrow())
                    : transaction.isPresent();
            if (inOther) {
                throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                        "Cannot run getMore on cursor %d: it was created in a different transaction context", id);
            }
            boolean other = lsid.isPresent()
                    && operation.options().lsid().isPresent()
                    && !lsid.equals(operation.options().lsid());
            if (other) {
                throw UNAUTHORIZED.because("cursor id %d was opened in another session", id);
            }
        }

        synchronized void take(long id, Operation operation) {
            if (ended) {
                throw CURSOR_NOT_FOUND.because("cursor id %d not found", id);
            }
            if (user != null) {
                throw CURSOR_IN_USE.because("cursor id %d is already in use", id);
            }
            user = operation;
        }

        /** Whether the caller must close the cursor. */
        synchronized boolean giveBack(boolean hasEnded) {
            user = null;
            boolean close = ended || hasEnded;
            ended = close;
            return close;
        }

        /** Whether the caller must close the cursor; otherwise its user will. */
        synchronized boolean end() {
            boolean first = !ended;
            ended = true;
            if (user != null) {
                user.kill(CURSOR_KILLED.because("cursor was killed"));
                return false;
            }
            return first;
        }
    }

    /** Returns the command that opened a cursor, if the cursor is still open. */
    public Optional<RawDocument> originatingCommand(long id) {
        return Optional.ofNullable(open.get(id)).map(entry -> entry.opened);
    }
}
