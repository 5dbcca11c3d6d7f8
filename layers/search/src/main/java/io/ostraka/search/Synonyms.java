package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.search.AnalyzerName;
import io.ostraka.query.search.Mappings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.synonym.SynonymGraphFilter;
import org.apache.lucene.analysis.synonym.SynonymMap;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's cache of synonym collections. A search reads its collection again once the copy is older than {@link #REFRESH_MILLIS},
 * while other searches still use that copy. The copy also serves while the collection is unreachable. Thread-safe.
 */
@NullMarked
final class Synonyms {
    private static final Logger LOG = LoggerFactory.getLogger(Synonyms.class);

    static final long REFRESH_MILLIS = 2000;

    private static final long MAX_SOURCE_BYTES = 8 << 20;
    private static final long CACHE_BYTES = 32 << 20;
    private static final long ENTRY_BYTES = 1024;

    /** The synonyms of one collection, as one analyzer spells them. */
    record Loaded(AnalyzerName analyzer, SynonymMap map, long checksum) {
        TokenStream expand(TokenStream words) {
            return map.fst == null ? words : new SynonymGraphFilter(words, map, false);
        }

        long bytes() {
            return ENTRY_BYTES + map.words.ramBytesUsed() + (map.fst == null ? 0 : map.fst.ramBytesUsed());
        }
    }

    private record Key(Namespace source, AnalyzerName analyzer) {}

    private record Entry(Loaded synonyms, Deadline expiry) {}

    private final BiFunction<Namespace, Deadline, DocumentStream> collections;
    private final Clock clock;

    /** In the order of use. */
    private final SequencedMap<Key, Entry> cache = new LinkedHashMap<>();

    Synonyms(BiFunction<Namespace, Deadline, DocumentStream> collections, Clock clock) {
        this.collections = collections;
        this.clock = clock;
    }

    /** Returns a synonym mapping of an index. Throws BadValue or TemporarilyUnavailable. */
    Loaded of(SearchIndex index, Namespace collection, String name, SearchMemory memory) {
        Mappings.SynonymMapping mapping = index.mappings.synonyms().get(name);
        if (mapping == null) {
            throw ErrorCode.BAD_VALUE.because(
                    "Search index '%s' has no synonym mapping named '%s'", index.spec.name(), name);
        }
        if (!index.spec.synonymDatabase().equals(Optional.of(collection.database()))) {
            throw ErrorCode.BAD_VALUE.because(
                    "Search index '%s' was defined in another database. Run updateSearchIndex to use the synonyms of this one.",
                    index.spec.name());
        }
        return of(new Namespace(collection.database(), mapping.collection()), mapping.analyzer(), memory::holdBriefly);
    }

    /** {@code hold} charges the memory of a read to the search. */
    Loaded of(Namespace source, AnalyzerName analyzer, LongConsumer hold) {
        Key key = new Key(source, analyzer);
        Optional<Entry> cached = use(key);
        if (cached.isPresent() && !cached.get().expiry().hasPassed()) {
            return cached.get().synonyms();
        }
        Optional<Loaded> previous = cached.map(Entry::synonyms);
        long timeout = (previous.isPresent() ? Timeouts.SEARCH_BUILD : Timeouts.PRIMARY).millis();
        previous.ifPresent(copy -> put(key, copy, timeout));
        Loaded loaded;
        try {
            loaded = compile(key, read(source, Deadline.in(clock, timeout), hold), previous, hold);
        } catch (CommandException e) {
            if (previous.isEmpty() || e.code() == ErrorCode.BAD_VALUE) {
                forget(key);
                throw e;
            }
            LogEvent.log(
                    LOG.atWarn(), 20_008_505, "Searches use an earlier copy of the synonyms in {namespace}", source, e);
            loaded = previous.get();
        }
        put(key, loaded, REFRESH_MILLIS);
        return loaded;
    }

    private List<RawDocument> read(Namespace source, Deadline deadline, LongConsumer hold) {
        List<RawDocument> documents = new ArrayList<>();
        long bytes = 0;
        try (DocumentStream stream = reading(source, () -> collections.apply(source, deadline))) {
            Supplier<Optional<RawDocument>> pull = () -> Optional.ofNullable(stream.next());
            for (var next = reading(source, pull); next.isPresent(); next = reading(source, pull)) {
                bytes += next.get().size();
                if (bytes > MAX_SOURCE_BYTES) {
                    throw ErrorCode.BAD_VALUE.because(
                            "Synonym collection %s exceeds %d bytes", source, MAX_SOURCE_BYTES);
                }
                hold.accept(2 * bytes);
                documents.add(next.get().compact());
            }
        }
        return documents;
    }

    /** Replaces the errors of a read, which a router would apply to the searched collection: it would search a view's source instead. */
    private static <T> T reading(Namespace source, Supplier<T> step) {
        try {
            return step.get();
        } catch (CommandException e) {
            if (e.code() == ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD
                    || e.code() == ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW) {
                throw ErrorCode.BAD_VALUE.because("Synonyms must be in a collection, but %s is a view", source);
            }
            throw ErrorCode.TEMPORARILY_UNAVAILABLE.because(
                    "Synonym collection %s cannot be read. Retry later. Cause: %s", source, e.getMessage());
        }
    }

    private static Loaded compile(Key key, List<RawDocument> documents, Optional<Loaded> previous, LongConsumer hold) {
        long checksum = documents.stream()
                .mapToLong(document -> IndexFields.hash(document.toByteArray()))
                .sum();
        if (previous.isPresent() && previous.get().checksum() == checksum) {
            return previous.get();
        }
        long bytes = documents.stream().mapToLong(RawDocument::size).sum();
        SynonymRules rules = new SynonymRules(key.source(), key.analyzer());
        for (RawDocument document : documents) {
            rules.add(document);
            hold.accept(2 * bytes + rules.heapBytes());
        }
        return new Loaded(key.analyzer(), rules.build(), checksum);
    }

    private synchronized Optional<Entry> use(Key key) {
        Optional<Entry> entry = Optional.ofNullable(cache.get(key));
        entry.ifPresent(found -> cache.putLast(key, found));
        return entry;
    }

    private synchronized void put(Key key, Loaded synonyms, long validMillis) {
        cache.putLast(key, new Entry(synonyms, Deadline.in(clock, validMillis)));
        long bytes = cache.values().stream()
                .mapToLong(entry -> entry.synonyms().bytes())
                .sum();
        while (bytes > HeapShare.scaled(CACHE_BYTES) && cache.size() > 1) {
            bytes -= cache.pollFirstEntry().getValue().synonyms().bytes();
        }
    }

    private synchronized void forget(Key key) {
        cache.remove(key);
    }
}
