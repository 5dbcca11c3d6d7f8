package io.ostraka.sharding.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The value of {@code global} or {@code globalUniqueIndexes}: {@code true}, or {@code {zone}} to confine the entries. */
@NullMarked
public record GlobalOption(Optional<String> zone) {
    public static final String INDEX = "global";
    public static final String CONVERSION = "globalUniqueIndexes";

    public static Optional<GlobalOption> ofIndex(BsonDocument spec) {
        return parse(new BsonDocument(INDEX, GlobalIndex.optionOf(spec)), INDEX);
    }

    public static Optional<GlobalOption> parse(BsonDocument holder, String field) {
        BsonValue value = holder.get(field, BsonBoolean.FALSE);
        if (value.isBoolean() || value.isNumber()) {
            return Optional.of(new GlobalOption(Optional.empty())).filter(_ -> Values.isTrue(value));
        }
        if (value instanceof BsonDocument options
                && options.size() == 1
                && options.get("zone") instanceof BsonString zone) {
            return Optional.of(new GlobalOption(Optional.of(zone.getValue())));
        }
        throw ErrorCode.TYPE_MISMATCH.because("%s must be a boolean or {zone: <name>}", field);
    }

    /** Parses a command's {@code globalUniqueIndexes}. */
    public static Optional<GlobalOption> ofCommand(Fields fields) {
        return fields.value(CONVERSION).flatMap(value -> parse(new BsonDocument(CONVERSION, value), CONVERSION));
    }

    /** Sets or removes {@code globalUniqueIndexes} in a document of {@code config.collections}. */
    public static void putSetting(BsonDocument collection, Optional<GlobalOption> setting) {
        collection.remove(CONVERSION);
        setting.ifPresent(option -> collection.put(CONVERSION, option.toBson()));
    }

    public BsonValue toBson() {
        return zone.<BsonValue>map(name -> new BsonDocument("zone", new BsonString(name)))
                .orElse(BsonBoolean.TRUE);
    }

    /** Throws if the collection cannot have a new index with this option. */
    public void check(ClusterCatalog catalog, Namespace collection) {
        if (zone.isEmpty() && ZoneGuard.isZoned(catalog, collection)) {
            throw zoneRequired(collection);
        }
        var _ = eligibleShards(catalog);
    }

    public static CommandException zoneRequired(Namespace collection) {
        return ErrorCode.INVALID_OPTIONS.because(
                "'%s' has zones, and a global index would store its values on every shard. Give global or globalUniqueIndexes the value {zone: \"NAME\"}.",
                collection);
    }

    /** Returns the shards that may hold entries. Throws if the cluster cannot have such an index. */
    public List<ShardId> eligibleShards(ClusterCatalog catalog) {
        List<ShardId> shards = catalog.shards().stream()
                .filter(shard -> shard.takes(zone) && !shard.isDedicated())
                .map(ShardRow::id)
                .toList();
        if (shards.isEmpty()) {
            throw ErrorCode.ZONE_NOT_FOUND.because(
                    "No shard belongs to zone '%s'; add one with sh.addShardToZone", zone.orElse(""));
        }
        return shards;
    }
}
