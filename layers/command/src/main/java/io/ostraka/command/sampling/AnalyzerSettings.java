package io.ostraka.command.sampling;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The query analyzer's configuration of each collection, by namespace. */
@NullMarked
public record AnalyzerSettings(Map<String, Entry> collections) {
    public static final AnalyzerSettings NONE = new AnalyzerSettings(Map.of());

    private static final int MAX_COLLECTIONS = 64;

    /** One collection's configuration. It keeps its last rate when it is turned off. */
    public record Entry(String namespace, BsonBinary uuid, boolean active, double samplesPerSecond, long startMillis) {
        public BsonDocument configuration() {
            return new BsonDocument("mode", new BsonString(active ? "full" : "off"))
                    .append("samplesPerSecond", new BsonDouble(samplesPerSecond));
        }

        public Entry stopped() {
            return new Entry(namespace, uuid, false, samplesPerSecond, startMillis);
        }

        BsonDocument toBson() {
            return configuration()
                    .append("ns", new BsonString(namespace))
                    .append("collUuid", uuid)
                    .append("startTime", new BsonDateTime(startMillis));
        }
    }

    public static AnalyzerSettings of(BsonArray stored) {
        return new AnalyzerSettings(stored.stream()
                .map(BsonValue::asDocument)
                .map(entry -> new Entry(
                        entry.getString("ns").getValue(),
                        entry.getBinary("collUuid"),
                        entry.getString("mode").getValue().equals("full"),
                        entry.getNumber("samplesPerSecond").doubleValue(),
                        entry.getDateTime("startTime").getValue()))
                .collect(Collectors.toMap(Entry::namespace, entry -> entry)));
    }

    public BsonArray toStored() {
        return new BsonArray(collections.values().stream().map(Entry::toBson).toList());
    }

    /** Finds a collection's entry. That of a dropped collection with the same name does not count. */
    public Optional<Entry> find(String namespace, BsonBinary uuid) {
        return Optional.ofNullable(collections.get(namespace)).filter(entry -> entry.uuid.equals(uuid));
    }

    /** Adds or replaces an entry. At the limit it evicts the oldest one, preferring those that are off. */
    public AnalyzerSettings with(Entry entry) {
        Map<String, Entry> changed = new HashMap<>(collections);
        changed.remove(entry.namespace);
        if (changed.size() >= MAX_COLLECTIONS) {
            changed.remove(Collections.min(
                            changed.values(),
                            Comparator.comparing(Entry::active).thenComparingLong(Entry::startMillis))
                    .namespace);
        }
        changed.put(entry.namespace, entry);
        return new AnalyzerSettings(changed);
    }
}
