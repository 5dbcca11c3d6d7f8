package io.ostraka.core.operation;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The distinct effects of a write or an operation. Thread-safe. */
@NullMarked
public final class Effects {
    /** Further effects keep only their type, so that a large batch can neither fill the heap nor hide a kind of change. */
    private static final int MAX_DETAILED = 1_000;

    private @Nullable Set<Effect> effects;

    public synchronized void add(Effect effect) {
        if (effects == null) {
            effects = new LinkedHashSet<>();
        }
        effects.add(effects.size() < MAX_DETAILED ? effect : new Effect(effect.type(), "", ""));
    }

    public synchronized boolean isEmpty() {
        return effects == null;
    }

    public synchronized List<Effect> all() {
        return effects == null ? List.of() : List.copyOf(effects);
    }

    /** Transfers the effects to the operation that caused them. */
    public synchronized void moveTo(Operation operation) {
        if (effects != null) {
            effects.forEach(operation.writes().effects()::add);
            effects = null;
        }
    }

    /** Encodes the effects for a reply to a router. */
    public BsonArray toBson() {
        return new BsonArray(all().stream()
                .map(effect -> new BsonDocument("type", new BsonString(effect.type()))
                        .append("ns", new BsonString(effect.namespace()))
                        .append("subject", new BsonString(effect.subject())))
                .toList());
    }

    /** Adds the effects that {@link #toBson} encoded. */
    public void addAll(BsonArray encoded) {
        for (BsonValue value : encoded) {
            BsonDocument effect = value.asDocument();
            add(new Effect(
                    effect.getString("type").getValue(),
                    effect.getString("ns").getValue(),
                    effect.getString("subject").getValue()));
        }
    }
}
