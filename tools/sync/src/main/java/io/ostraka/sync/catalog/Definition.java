package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.strings;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoNamespace;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A collection or view. {@code indexes} omits the ordinary {@code _id} index. */
@NullMarked
public record Definition(String namespace, BsonDocument options, List<BsonDocument> indexes, Placement placement) {
    private static final long UNLIMITED_CAPPED_BYTES = 1L << 49;

    public boolean isView() {
        return options.containsKey("viewOn");
    }

    public boolean isCapped() {
        return flag(options, "capped");
    }

    public boolean isTimeSeries() {
        return options.containsKey("timeseries");
    }

    /** Whether MongoDB reports no changes of its documents. */
    public boolean isCopiedAtCutover() {
        return isTimeSeries() || isStoredFunctions();
    }

    public boolean isStoredFunctions() {
        return new MongoNamespace(namespace).getCollectionName().equals("system.js");
    }

    public boolean isFollowed() {
        return !isView() && !isCopiedAtCutover();
    }

    public boolean expires() {
        return options.containsKey(Indexes.TTL) || indexes.stream().anyMatch(index -> index.containsKey(Indexes.TTL));
    }

    /** Returns whether the server deletes its documents by itself. */
    public boolean hasLimits() {
        return expires() || isCapped();
    }

    public Definition withoutColocation() {
        return new Definition(
                namespace, options, indexes, new Placement(Bsons.without(placement.fields(), List.of("colocateWith"))));
    }

    public Definition withoutUniqueness() {
        List<String> unique = List.of("unique");
        return new Definition(
                namespace,
                options,
                indexes.stream().map(index -> Bsons.without(index, unique)).toList(),
                new Placement(Bsons.without(placement.fields(), unique)));
    }

    /** Maps its namespace and the one that it is colocated with. */
    public Definition renamed(UnaryOperator<String> rename) {
        Placement moved = placement.parent().isEmpty()
                ? placement
                : new Placement(Bsons.merge(placement.fields(), doc("colocateWith", rename.apply(placement.parent()))));
        return new Definition(rename.apply(namespace), options, indexes, moved);
    }

    /** Returns the zones of its ranges and of its global indexes. */
    public List<String> zoneNames() {
        Stream<BsonDocument> ofIndexes = Stream.concat(
                        indexes.stream().map(index -> index.get("global")), placement.globalUniqueIndexes().stream())
                .filter(BsonDocument.class::isInstance)
                .map(BsonValue::asDocument);
        return Stream.concat(placement.zones().stream(), ofIndexes)
                .map(holder -> text(holder, "zone"))
                .distinct()
                .toList();
    }

    /** Returns those of its zones that no shard of a deployment has. */
    public List<String> missingZones(Endpoint side) {
        return zoneNames().stream()
                .filter(zone -> side.shards().stream()
                        .noneMatch(shard -> strings(shard, "tags").contains(zone)))
                .toList();
    }

    /** Returns the definition for the following side, which must not delete documents by itself. */
    public Definition suspended() {
        BsonDocument lifted = withoutExpiry(options);
        if (isCapped()) {
            lifted = Bsons.merge(Bsons.without(lifted, List.of("max")), doc("size", UNLIMITED_CAPPED_BYTES));
        }
        return new Definition(
                namespace,
                lifted,
                indexes.stream()
                        // MongoDB cannot change the expiry of an index of a time series.
                        .filter(index -> !isTimeSeries() || !index.containsKey(Indexes.TTL))
                        .map(Definition::withoutExpiry)
                        .toList(),
                placement);
    }

    private static BsonDocument withoutExpiry(BsonDocument fields) {
        // MongoDB rejects an expiry of a collection that reaches back before 1970, so that one is turned off.
        if (!fields.containsKey("key")) {
            return Bsons.without(fields, List.of(Indexes.TTL));
        }
        return fields.containsKey(Indexes.TTL) ? Bsons.merge(fields, doc(Indexes.TTL, Integer.MAX_VALUE)) : fields;
    }
}
