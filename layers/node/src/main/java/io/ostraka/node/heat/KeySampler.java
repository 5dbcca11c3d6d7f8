package io.ostraka.node.heat;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.cluster.KeySamplesRequest;
import io.ostraka.command.request.cluster.LoadSamplesRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.ReadableCollection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Samples the shard keys of the documents that a member reads and writes, in two-second windows. Thread-safe. */
@NullMarked
public final class KeySampler {
    private static final Logger LOG = LoggerFactory.getLogger(KeySampler.class);
    /** A sampler that is never enabled. */
    public static final KeySampler DISABLED = new KeySampler();

    static final int MAX_COLLECTIONS = 512;

    /** Every second tick ends a window, even if it comes early. */
    private static final long MIN_WINDOW_MILLIS = 1_500;

    private static final BsonString INSERT = new BsonString("i");

    private record Reservoirs(KeyReservoir reads, KeyReservoir writes, LongAdder inserts) {}

    private final KeyHistory history = new KeyHistory();
    private volatile Map<UUID, Reservoirs> open = new ConcurrentHashMap<>();
    private volatile boolean enabled;
    private final OperationSampler operations = new OperationSampler();
    private long windowStartMillis;

    public synchronized void setEnabled(boolean on, Clock clock) {
        if (on && !enabled) {
            windowStartMillis = clock.nanos() / 1_000_000;
        }
        enabled = on;
    }

    public Reader reader(ReadableCollection collection) {
        return new Reader(collection);
    }

    /** Samples the documents that one query examines. It decides once per block, so a scan only counts. Not thread-safe. */
    public final class Reader {
        private static final int MAX_BLOCK = 256;

        private final ReadableCollection collection;
        private @Nullable Reservoirs target;
        private long weight;
        private long remaining;
        private long picked;
        private boolean counted;

        private Reader(ReadableCollection collection) {
            this.collection = collection;
        }

        /** Counts the query as one operation, at the first document that it finds through an index. */
        public void found(RawDocument document) {
            if (!counted) {
                found(() -> Optional.of(document));
            }
        }

        /** Counts the query as one operation, and reads its first document only if the operation is sampled. */
        public void found(Supplier<Optional<RawDocument>> document) {
            if (!counted && enabled) {
                counted = true;
                operations.count(
                        collection, () -> document.get().filter(this::isOwned).orElse(null));
            }
        }

        /** A sample counts for the owner of its key, so an orphan would count for another shard. */
        private boolean isOwned(RawDocument document) {
            try {
                return collection
                        .ownership()
                        .map(owned -> owned.owns(owned.key().keyOfStored(document)))
                        .orElse(true);
            } catch (CommandException invalidKey) {
                return false;
            }
        }

        /** Returns its argument. */
        public RawDocument examined(RawDocument document) {
            if (remaining == 0) {
                target = enabled ? reservoirs(collection) : null;
                weight = target == null ? MAX_BLOCK : target.reads().weight();
                remaining = Math.min(weight, MAX_BLOCK);
                picked = target == null ? -1 : KeyReservoir.pick(weight);
            }
            if (--remaining == picked && target != null) {
                add(target.reads(), weight, collection, () -> document);
            }
            return document;
        }
    }

    /** Records an oplog entry if it is a client's write to the collection with this ident. */
    public void written(Catalog catalog, int ident, RawDocument header, RawDocument documentKey) {
        ReadableCollection collection = enabled ? catalog.byIdent(ident).orElse(null) : null;
        if (collection != null) {
            // Updates and deletes were counted by their queries.
            operations.count(
                    collection,
                    () -> INSERT.equals(header.get("op")) && header.find("moved") == null ? nest(documentKey) : null);
        }
        Reservoirs reservoirs = collection == null ? null : reservoirs(collection);
        if (collection == null || reservoirs == null) {
            return;
        }
        long weight = reservoirs.writes().draw();
        if (weight != 0 && header.find("moved") == null) {
            add(reservoirs.writes(), weight, collection, () -> nest(documentKey));
            reservoirs.inserts().add(INSERT.equals(header.get("op")) ? weight : 0);
        }
    }

    /** Turns the dotted names of a document key into nested documents. */
    private static RawDocument nest(RawDocument documentKey) {
        BsonDocument nested = new BsonDocument();
        documentKey.toBson().forEach((path, value) -> {
            BsonDocument parent = nested;
            String[] names = path.split("\\.", -1);
            for (int i = 0; i < names.length - 1; i++) {
                BsonDocument child =
                        parent.get(names[i]) instanceof BsonDocument existing ? existing : new BsonDocument();
                parent.put(names[i], child);
                parent = child;
            }
            parent.put(names[names.length - 1], value);
        });
        return RawDocument.of(nested);
    }

    private static void add(
            KeyReservoir reservoir, long weight, ReadableCollection collection, Supplier<RawDocument> document) {
        keyOf(collection, document).ifPresent(key -> reservoir.add(key, weight));
    }

    static Optional<RawDocument> keyOf(ReadableCollection collection, Supplier<RawDocument> document) {
        try {
            return collection
                    .ownership()
                    .map(owned -> RawDocument.of(owned.key().boundOfStored(document.get()))
                            .compact());
        } catch (RuntimeException invalidKey) {
            // An exception in the applier would stop the member.
            LOG.debug("Skipped a key sample of {}", collection.namespace(), invalidKey);
            return Optional.empty();
        }
    }

    private @Nullable Reservoirs reservoirs(ReadableCollection collection) {
        if (collection.ownership().isEmpty()) {
            return null;
        }
        Map<UUID, Reservoirs> current = open;
        Reservoirs found = current.get(collection.uuid());
        return found != null || current.size() >= MAX_COLLECTIONS
                ? found
                : current.computeIfAbsent(
                        collection.uuid(),
                        _ -> new Reservoirs(new KeyReservoir(), new KeyReservoir(), new LongAdder()));
    }

    /** Discards the samples beyond an age. */
    public void discardOlder(long ageMillis, Clock clock) {
        long millis = clock.nanos() / 1_000_000 - ageMillis;
        history.discardBefore(millis);
        operations.discardBefore(millis);
    }

    /** Must be called once a second. */
    public synchronized void tick(Clock clock) {
        long now = clock.nanos() / 1_000_000;
        if (now - windowStartMillis < MIN_WINDOW_MILLIS) {
            return;
        }
        Map<UUID, Reservoirs> finished = open;
        open = new ConcurrentHashMap<>();
        finished.forEach((collection, reservoirs) -> {
            keep(collection, false, reservoirs.reads().finish(), 0, now);
            keep(
                    collection,
                    true,
                    reservoirs.writes().finish(),
                    reservoirs.inserts().sum(),
                    now);
        });
        operations.finishWindow(windowStartMillis, now);
        windowStartMillis = now;
        history.expire(now);
    }

    private void keep(UUID collection, boolean write, KeyReservoir.Sample sample, long inserts, long now) {
        if (sample.count() > 0) {
            history.add(new KeyHistory.Window(
                    collection,
                    write,
                    windowStartMillis,
                    now,
                    sample.count(),
                    inserts,
                    KeyHistory.pack(sample.keys())));
        }
    }

    /** Returns the command with which the balancer collects samples. */
    public Command<?> loadCommand() {
        return CommandSpec.internal(
                        LoadSamplesRequest.NAME, CommandRequirements.Kind.STATELESS, LoadSamplesRequest::parse)
                .handleRaw((request, _) -> new LoadSamplesRequest.Reply(enabled, operations.samples(request)).toRaw());
    }

    /** Returns the command with which routers collect samples. It reports ages, so clock skew does not matter. */
    public Command<?> command(Clock clock) {
        return CommandSpec.internal(
                        KeySamplesRequest.NAME, CommandRequirements.Kind.STATELESS, KeySamplesRequest::parse)
                .handleRaw((request, _) -> {
                    long now = clock.nanos() / 1_000_000;
                    RawBuilder reply = new RawBuilder().put("enabled", enabled).openArray("windows");
                    int index = 0;
                    for (KeyHistory.Window window : select(request, now)) {
                        reply.openDocument(Integer.toString(index++))
                                .put("uuid", new BsonBinary(window.collection()))
                                .put("write", window.write())
                                .put("startAge", now - window.startMillis())
                                .put("endAge", now - window.endMillis())
                                .put("count", window.count())
                                .put("inserts", window.inserts())
                                .openArray("keys");
                        int position = 0;
                        for (RawDocument key : window.firstKeys(request.maxKeys())) {
                            reply.put(Integer.toString(position++), key);
                        }
                        reply.close().close();
                    }
                    return reply.close().build();
                });
    }

    private List<KeyHistory.Window> select(KeySamplesRequest request, long now) {
        List<KeyHistory.Window> windows = history.since(now - request.millis()).stream()
                .filter(window -> window.startMillis() < now - request.skipMillis()
                        && request.collection().map(window.collection()::equals).orElse(true))
                .toList();
        return request.stepMillis() <= 0 ? windows : KeyArchive.merge(windows, request.stepMillis(), request.maxKeys());
    }
}
