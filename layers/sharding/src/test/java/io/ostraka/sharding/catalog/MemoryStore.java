package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.node.change.Change;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** A store in memory. Filters are equalities of top-level fields. */
public final class MemoryStore implements CatalogStore {
    private final Map<String, Map<BsonValue, BsonDocument>> collections = new LinkedHashMap<>();
    private final Map<String, Integer> scans = new HashMap<>();
    private int time;
    private long commitsUntilFailure = -1;

    /** Makes one commit fail, after a number of successful ones. */
    synchronized void failAfterCommits(int successful) {
        commitsUntilFailure = successful;
    }

    /** Returns how often a collection was read in full. */
    synchronized int scans(String collection) {
        return scans.getOrDefault(collection, 0);
    }

    @Override
    public synchronized List<RawDocument> raw(String collection, BsonDocument filter) {
        scans.merge(collection, 1, Integer::sum);
        List<RawDocument> found = new ArrayList<>();
        for (BsonDocument document :
                collections.getOrDefault(collection, Map.of()).values()) {
            if (filter.entrySet().stream().allMatch(e -> e.getValue().equals(document.get(e.getKey())))) {
                found.add(RawDocument.of(document));
            }
        }
        return found;
    }

    @Override
    public synchronized Optional<BsonDocument> get(String collection, BsonValue id) {
        return Optional.ofNullable(
                collections.getOrDefault(collection, Map.of()).get(id));
    }

    @Override
    public synchronized void commit(List<Change> changes) {
        if (commitsUntilFailure-- == 0) {
            throw ErrorCode.NOT_WRITABLE_PRIMARY.because("The primary stepped down");
        }
        for (Change change : changes) {
            switch (change) {
                case Change.Put(var name, var document) ->
                    collections
                            .computeIfAbsent(name, ignored -> new LinkedHashMap<>())
                            .put(document.get("_id"), document);
                case Change.Delete(var name, var id) ->
                    collections.getOrDefault(name, new LinkedHashMap<>()).remove(id);
            }
        }
    }

    @Override
    public synchronized BsonTimestamp tick() {
        return new BsonTimestamp(100, ++time);
    }

    @Override
    public int formatVersion() {
        return DataFormat.LATEST;
    }
}
