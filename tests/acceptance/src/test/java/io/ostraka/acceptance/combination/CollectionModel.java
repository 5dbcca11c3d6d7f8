package io.ostraka.acceptance.combination;

import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonDocument;

/** The expected contents and shape of a collection. Its documents are never modified, so copies can share them. */
final class CollectionModel {
    final Set<IndexKind> indexes = EnumSet.noneOf(IndexKind.class);
    final Set<IndexKind> hidden = EnumSet.noneOf(IndexKind.class);

    Optional<BsonDocument> shardKey = Optional.empty();

    /** The key to which a resharding can be reverted. */
    Optional<BsonDocument> previousKey = Optional.empty();

    /** How often {@code $out} has replaced the collection, which ends its change streams. */
    int replacements;

    boolean isCapped;
    boolean hasSearchIndex;
    boolean blocksMigrations;

    private final CollectionKind kind;
    private final Set<BsonDocument> versions;

    /** In insertion order. */
    private final SequencedMap<Integer, BsonDocument> documents = new LinkedHashMap<>();

    /** {@code versions} collects every document that is stored. */
    CollectionModel(CollectionKind kind, Set<BsonDocument> versions) {
        this.kind = kind;
        this.versions = versions;
        isCapped = kind == CollectionKind.CAPPED;
    }

    CollectionKind kind() {
        return kind;
    }

    boolean isSharded() {
        return shardKey.isPresent();
    }

    boolean isTimeSeries() {
        return kind == CollectionKind.TIME_SERIES;
    }

    int size() {
        return documents.size();
    }

    Collection<BsonDocument> documents() {
        return documents.values();
    }

    Optional<BsonDocument> find(int id) {
        return Optional.ofNullable(documents.get(id));
    }

    Optional<BsonDocument> sample(Random random) {
        return documents.values().stream()
                .skip(random.nextInt(Math.max(1, size())))
                .findFirst();
    }

    void put(BsonDocument document) {
        versions.add(document);
        documents.put(Documents.id(document), document);
        if (kind == CollectionKind.CAPPED && size() > CollectionKind.CAPPED_DOCUMENTS) {
            documents.pollFirstEntry();
        }
    }

    void remove(Predicate<BsonDocument> selected) {
        documents.values().removeIf(selected);
    }

    List<BsonDocument> copy() {
        return List.copyOf(documents.values());
    }
}
