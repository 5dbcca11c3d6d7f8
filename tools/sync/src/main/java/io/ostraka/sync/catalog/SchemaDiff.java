package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The differences in options and indexes between a wanted definition and the target's. */
@NullMarked
public record SchemaDiff(Definition wanted, Definition actual) {
    /** The options that {@code collMod} can change, with the values that mean absent. */
    private static final BsonDocument MUTABLE = doc(
            "validator",
            doc(),
            "validationLevel",
            "strict",
            "validationAction",
            "error",
            "changeStreamPreAndPostImages",
            doc("enabled", false),
            Indexes.TTL,
            "off",
            "size",
            0,
            "max",
            0);

    private static final List<String> PHYSICAL =
            List.of("storageEngine", "indexOptionDefaults", "autoIndexId", "flags");

    /** Whether the collection must be created again. */
    public boolean isIncompatible() {
        if (wanted.isView()
                && actual.isView()
                && !doc("p", wanted.options().getArray("pipeline"))
                        .toJson()
                        .equals(doc("p", actual.options().getArray("pipeline")).toJson())) {
            return true;
        }
        boolean changesRequiredIndex = actual.indexes().stream()
                .filter(this::isImplicit)
                .anyMatch(present -> wanted.indexes().stream()
                        .anyMatch(index -> text(index, "name").equals(text(present, "name"))
                                && !Indexes.compatible(index, present)));
        return changesRequiredIndex || !Bsons.equivalent(fixedOptions(wanted), fixedOptions(actual));
    }

    /** Returns the arguments of the {@code collMod} commands to run. */
    public List<BsonDocument> modifications() {
        BsonDocument options = doc();
        MUTABLE.keySet().forEach(name -> {
            if (!Bsons.equivalent(option(wanted, name), option(actual, name))) {
                options.put(
                        Map.of("size", "cappedSize", "max", "cappedMax").getOrDefault(name, name),
                        option(wanted, name));
            }
        });
        List<BsonDocument> all = new ArrayList<>(options.isEmpty() ? List.of() : List.of(options));
        for (BsonDocument index : wanted.indexes()) {
            for (BsonDocument present : actual.indexes()) {
                BsonDocument changes = corresponds(present, index) ? changes(index, present) : doc();
                if (!changes.isEmpty()) {
                    all.add(doc("index", Bsons.merge(doc("name", text(present, "name")), changes)));
                }
            }
        }
        return all;
    }

    private BsonDocument changes(BsonDocument index, BsonDocument present) {
        boolean staysVisible =
                !isWanted(present) || retainedKeyIndex().filter(present::equals).isPresent();
        return Indexes.changes(staysVisible ? Bsons.without(index, List.of("hidden")) : index, present);
    }

    List<BsonDocument> missingIndexes() {
        return wanted.indexes().stream()
                .filter(index ->
                        actual.placement().isSharded() || !text(index, "name").equals("_id_"))
                .filter(index -> actual.indexes().stream().noneMatch(each -> satisfies(each, index)))
                .toList();
    }

    List<BsonDocument> extraIndexes() {
        List<BsonDocument> extra = new ArrayList<>(actual.indexes());
        extra.removeIf(index -> isWanted(index) || (isImplicit(index) && !isObsoleteConstraint(index)));
        retainedKeyIndex().ifPresent(extra::remove);
        return extra;
    }

    /** Returns the index to create first if every index that supports the target's shard key must be dropped. */
    Optional<BsonDocument> replacementKeyIndex() {
        List<BsonDocument> supporting = supportingIndexes();
        if (supporting.isEmpty() || !extraIndexes().containsAll(supporting)) {
            return Optional.empty();
        }
        return wanted.indexes().stream()
                .filter(actual.placement()::isSupportedBy)
                .filter(this::canCreate)
                .findFirst()
                .or(() -> Optional.of(newKeyIndex()));
    }

    /** Appends {@code _id} to the shard key if a TTL index, which cannot exist beside a plain one, has that pattern. */
    private BsonDocument newKeyIndex() {
        List<BsonDocument> all = Stream.concat(wanted.indexes().stream(), actual.indexes().stream())
                .toList();
        BsonDocument key = actual.placement().key();
        BsonDocument exact = Indexes.onShardKey(key, all);
        return canCreate(exact) ? exact : Indexes.onShardKey(Bsons.merge(key, doc("_id", 1)), all);
    }

    private boolean canCreate(BsonDocument index) {
        return actual.indexes().stream().noneMatch(present -> Indexes.conflict(index, present));
    }

    /** Returns the index that stays, and stays visible, only for the target's shard key, which can differ from the source's. */
    private Optional<BsonDocument> retainedKeyIndex() {
        List<BsonDocument> supporting = supportingIndexes();
        boolean supportedAnyway = supporting.stream()
                .anyMatch(index ->
                        isWanted(index) ? !isWantedHidden(index) : isImplicit(index) && !isObsoleteConstraint(index));
        return supportedAnyway
                ? Optional.empty()
                : supporting.stream()
                        .filter(index -> isWanted(index) || isHarmless(index))
                        .findFirst();
    }

    /** Returns the indexes that support the target's shard key, or none if the {@code _id} index does. */
    private List<BsonDocument> supportingIndexes() {
        return Indexes.sameKey(actual.placement().key(), doc("_id", 1))
                ? List.of()
                : actual.indexes().stream()
                        .filter(actual.placement()::isSupportedBy)
                        .toList();
    }

    private boolean isWanted(BsonDocument present) {
        return wanted.indexes().stream().anyMatch(index -> Indexes.compatible(index, present));
    }

    private boolean isWantedHidden(BsonDocument present) {
        return wanted.indexes().stream()
                .anyMatch(index -> Indexes.compatible(index, present) && Bsons.flag(index, "hidden"));
    }

    /** Returns whether an index that the source lacks neither affects documents nor conflicts with a wanted index. */
    private boolean isHarmless(BsonDocument present) {
        return !Bsons.flag(present, "unique")
                && !present.containsKey(Indexes.TTL)
                && wanted.indexes().stream().noneMatch(index -> Indexes.conflict(index, present));
    }

    /** Returns whether an index enforces uniqueness or expiry that neither the source nor the target's shard key requires. */
    private boolean isObsoleteConstraint(BsonDocument present) {
        boolean constrains = Bsons.flag(present, "unique")
                ? !Bsons.flag(actual.placement().fields(), "unique")
                : present.containsKey(Indexes.TTL);
        return constrains
                && supportingIndexes().contains(present)
                && wanted.indexes().stream().noneMatch(index -> Indexes.sameDefinition(index, present));
    }

    /** Describes each difference. */
    public List<String> describe() {
        if (isIncompatible()) {
            return List.of("has the options " + actual.options().toJson() + " on the target, expected "
                    + wanted.options().toJson());
        }
        return Stream.of(
                        modifications().stream().map(change -> "lacks " + change.toJson() + " on the target"),
                        missingIndexes().stream().map(index -> "lacks the index " + index.toJson() + " on the target"),
                        extraIndexes().stream()
                                .map(index -> "has the extra index " + index.toJson() + " on the target"))
                .flatMap(lines -> lines)
                .toList();
    }

    /** Returns whether an index stands for a wanted one. An index that the server needs can have another name. */
    private boolean corresponds(BsonDocument present, BsonDocument index) {
        return isImplicit(present) ? Indexes.sameDefinition(index, present) : Indexes.compatible(index, present);
    }

    private boolean satisfies(BsonDocument present, BsonDocument index) {
        return corresponds(present, index)
                && (!index.containsKey("global")
                        || (present.containsKey("global") && !Indexes.lacksZone(index, present))
                        || !actual.placement().isSharded());
    }

    /** Whether the server needs the index, for the shard key or for the expiry of a time series. */
    private boolean isImplicit(BsonDocument index) {
        BsonDocument key = index.getDocument("key");
        return Indexes.canSupportKey(index)
                && (Indexes.sameKey(key, actual.placement().key())
                        || (actual.isTimeSeries()
                                && Indexes.sameKey(
                                        key, doc(text(actual.options().getDocument("timeseries"), "timeField"), 1))));
    }

    private static BsonValue option(Definition definition, String name) {
        BsonValue value = definition.options().get(name, MUTABLE.get(name));
        // MongoDB lists a removed document limit as the largest integer.
        return name.equals("max") && value.asNumber().longValue() >= Integer.MAX_VALUE ? new BsonInt32(0) : value;
    }

    private static BsonDocument fixedOptions(Definition definition) {
        return Bsons.without(Bsons.without(definition.options(), MUTABLE.keySet()), PHYSICAL);
    }
}
