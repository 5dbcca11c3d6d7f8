package io.ostraka.acceptance.combination;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.bson.BsonDocument;

/** The expected state of the cluster. */
final class Model {
    final Map<Slot, CollectionModel> collections = new LinkedHashMap<>();
    final Set<Slot> views = new LinkedHashSet<>();

    /** Every document that any collection has held. */
    final Set<BsonDocument> versions = new HashSet<>();

    private final Setup.Scale scale;
    private int lastId;
    private int firstDay;

    Model(Setup.Scale scale) {
        this.scale = scale;
    }

    Setup.Scale scale() {
        return scale;
    }

    CollectionModel create(Slot slot, CollectionKind kind) {
        CollectionModel created = new CollectionModel(kind, versions);
        collections.put(slot, created);
        return created;
    }

    BsonDocument newDocument(Random random) {
        return Documents.draw(++lastId, this, random);
    }

    int earlierId(Random random) {
        return random.nextInt(lastId + 1);
    }

    /** Returns the first day that no collection expires. New documents start there, so each expiry has a known end. */
    int firstDay() {
        return firstDay;
    }

    void expireDays(int days) {
        firstDay += days;
    }

    /** Whether a drain or the balancer can move every collection. */
    boolean allowsMigrations() {
        return collections.values().stream().noneMatch(each -> each.blocksMigrations || each.previousKey.isPresent());
    }
}
