package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.search.AnalyzerName;
import io.ostraka.query.search.Mappings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.synonym.SynonymGraphFilter;
import org.apache.lucene.analysis.synonym.SynonymMap;
import org.jspecify.annotations.NullMarked;

/**
 * A member's cache of synonym collections. A search reads its collection again once the copy is older than {@link #REFRESH_MILLIS},
 * while other searches still use that copy. Thread-safe.
 */
@NullMarked
final class Synonyms {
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

    private final SearchParts parts;

    /** In the order of use. */
    private final SequencedMap<Key, Entry> cache = new LinkedHashMap<>();

    Synonyms(SearchParts parts) {
        this.parts = parts;
    }

    /** Returns a synonym mapping of an index, or throws BadValue. */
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
        Key key = new Key(new Namespace(collection.database(), mapping.collection()), mapping.analyzer());
        Optional<Entry> cached = use(key);
        if (cached.isPresent() && !cached.get().expiry().hasPassed()) {
            return cached.get().synonyms();
        }
        Optional<Loaded> previous = cached.map(Entry::synonyms);
        previous.ifPresent(copy -> put(key, copy));
        try {
            Loaded loaded = load(key, previous, memory);
            put(key, loaded);
            return loaded;
        } catch (RuntimeException e) {
            forget(key);
            throw e;
        }
    }

    private Loaded load(Key key, Optional<Loaded> previous, SearchMemory memory) {
        List<RawDocument> documents = new ArrayList<>();
        long bytes = 0;
        long checksum = 0;
        try (DocumentStream source = parts.collections().apply(key.source())) {
            for (RawDocument document = source.next(); document != null; document = source.next()) {
                bytes += document.size();
                if (bytes > MAX_SOURCE_BYTES) {
                    throw ErrorCode.BAD_VALUE.because(
                            "Synonym collection %s exceeds %d bytes", key.source(), MAX_SOURCE_BYTES);
                }
                memory.holdBriefly(2 * bytes);
                documents.add(document.compact());
                checksum += IndexFields.hash(document.toByteArray());
            }
        }
        if (previous.isPresent() && previous.get().checksum() == checksum) {
            return previous.get();
        }
        SynonymRules rules = new SynonymRules(key.source(), key.analyzer());
        for (RawDocument document : documents) {
            rules.add(document);
            memory.holdBriefly(2 * bytes + rules.heapBytes());
        }
        return new Loaded(key.analyzer(), rules.build(), checksum);
    }

    private synchronized Optional<Entry> use(Key key) {
        Optional<Entry> entry = Optional.ofNullable(cache.get(key));
        entry.ifPresent(found -> cache.putLast(key, found));
        return entry;
    }

    private synchronized void put(Key key, Loaded synonyms) {
        cache.putLast(key, new Entry(synonyms, Deadline.in(parts.clock(), REFRESH_MILLIS)));
        long bytes = cache.values().stream()
                .mapToLong(entry -> entry.synonyms().bytes())
                .sum();
        while (bytes > CACHE_BYTES && cache.size() > 1) {
            bytes -= cache.pollFirstEntry().getValue().synonyms().bytes();
        }
    }

    private synchronized void forget(Key key) {
        cache.remove(key);
    }
}
