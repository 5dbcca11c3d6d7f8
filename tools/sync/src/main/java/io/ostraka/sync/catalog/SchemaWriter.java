package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.IdHash;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.SyncException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Creates and alters collections. {@code guard} runs before each command and throws if the caller may no longer write. */
@NullMarked
public record SchemaWriter(Endpoint target, Runnable guard) {
    private static final BsonDocument SIMPLE = doc("locale", "simple");

    public void drop(String namespace) {
        guard.run();
        target.collection(namespace).drop();
    }

    /** Creates and shards a collection. Indexes that are neither unique nor needed for sharding are left for later. */
    public void create(Definition wanted) {
        createAndShard(wanted);
        createIndexes(
                wanted,
                wanted.indexes().stream().filter(index -> flag(index, "unique")).toList());
    }

    /** Creates and shards a collection, with only the indexes that its shard key needs. */
    public void createAndShard(Definition wanted) {
        write("create", wanted, wanted.options());
        Placement placement = wanted.placement();
        if (placement.isSharded() && !hasKeyDefaults(wanted)) {
            createIndexes(wanted, shardKeyIndexes(wanted));
            setZones(wanted, List.of());
            BsonDocument command = doc(
                    "shardCollection",
                    wanted.namespace(),
                    "key",
                    placement.key(),
                    "unique",
                    flag(placement.fields(), "unique"));
            if (wanted.options().containsKey("collation")) {
                command.put("collation", SIMPLE);
            }
            if (!placement.parent().isEmpty()) {
                command.put("colocateWith", new BsonString(placement.parent()));
                Optional.ofNullable(placement.fields().get("colocateFields"))
                        .ifPresent(count -> command.put("colocateFields", count));
            }
            Optional.ofNullable(placement.fields().get("layout")).ifPresent(layout -> command.put("layout", layout));
            placement
                    .globalUniqueIndexes()
                    .filter(_ -> target.isOstraka())
                    .ifPresent(value -> command.put(Placement.GLOBAL_UNIQUE, value));
            Optional.ofNullable(placement.fields().get(IdHash.OPTION))
                    .filter(_ -> target.isOstraka())
                    .ifPresent(value -> command.put(IdHash.OPTION, value));
            shard(command, placement);
            if (placement.fields().get("keyDefaults") instanceof BsonDocument defaults) {
                guard.run();
                target.admin(doc("setShardKey", wanted.namespace(), "default", defaults));
            }
        }
    }

    /**
     * A collection can get zones after {@code globalUniqueIndexes: true}, but not before. Either way it then rejects a
     * unique index that would be global without a zone, so the setting can be left out.
     */
    private void shard(BsonDocument command, Placement placement) {
        guard.run();
        try {
            target.admin(command);
        } catch (MongoCommandException e) {
            if (e.getCode() != ErrorCode.INVALID_OPTIONS.number()
                    || placement.zones().isEmpty()
                    || !flag(command, Placement.GLOBAL_UNIQUE)
                    || command.isDocument(Placement.GLOBAL_UNIQUE)) {
                throw e;
            }
            guard.run();
            target.admin(Bsons.without(command, List.of(Placement.GLOBAL_UNIQUE)));
        }
    }

    /** Gives existing global indexes their zones, without which the collection cannot get a zone range. */
    public void setIndexZones(Definition wanted, Definition actual) {
        createIndexes(
                wanted,
                wanted.indexes().stream()
                        .filter(index -> actual.indexes().stream()
                                .anyMatch(present -> present.containsKey("global")
                                        && Indexes.compatible(index, present)
                                        && Indexes.lacksZone(index, present)))
                        .toList());
    }

    /** Whether an earlier attempt has set the key's defaults, after which {@code shardCollection} cannot be repeated. */
    private boolean hasKeyDefaults(Definition wanted) {
        return wanted.placement().fields().get("keyDefaults") instanceof BsonDocument defaults
                && !target.list(
                                "config.collections",
                                doc(
                                        "_id",
                                        wanted.namespace(),
                                        "key",
                                        wanted.placement().key(),
                                        "keyDefaults",
                                        defaults))
                        .isEmpty();
    }

    /** Returns the indexes to create before sharding. Without any, {@code shardCollection} creates one with the default name. */
    private static List<BsonDocument> shardKeyIndexes(Definition wanted) {
        BsonDocument key = wanted.placement().key();
        List<BsonDocument> supporting = wanted.indexes().stream()
                .filter(wanted.placement()::isSupportedBy)
                .toList();
        List<BsonDocument> plain =
                supporting.stream().filter(index -> !flag(index, "unique")).toList();
        if (!plain.isEmpty() && !flag(wanted.placement().fields(), "unique")) {
            return plain;
        }
        boolean nameTaken =
                wanted.indexes().stream().anyMatch(index -> text(index, "name").equals(Indexes.defaultName(key)));
        return supporting.isEmpty() && nameTaken ? List.of(Indexes.onShardKey(key, wanted.indexes())) : supporting;
    }

    public SchemaDiff compare(Definition wanted) {
        return new SchemaDiff(
                wanted,
                Catalog.find(target, wanted.namespace())
                        .orElseThrow(() -> new SyncException(wanted.namespace() + " was dropped on the target")));
    }

    /** Makes options and indexes equal. */
    public void alter(SchemaDiff diff) {
        Optional<BsonDocument> replacement = diff.replacementKeyIndex();
        createIndexes(diff.wanted(), replacement.stream().toList());
        SchemaDiff remaining = replacement.isPresent() ? compare(diff.wanted()) : diff;
        modify(remaining);
        remaining
                .extraIndexes()
                .forEach(index -> write("dropIndexes", diff.wanted(), doc("index", text(index, "name"))));
        createIndexes(diff.wanted(), remaining.missingIndexes());
    }

    /** Applies only the changes that {@code collMod} can make. */
    public void modify(SchemaDiff diff) {
        diff.modifications().forEach(change -> write("collMod", diff.wanted(), change));
    }

    /** Replaces the present zone ranges. */
    public void setZones(Definition wanted, List<BsonDocument> present) {
        List<BsonDocument> zones = wanted.placement().zones();
        wanted.missingZones(target).stream().findFirst().ifPresent(zone -> {
            throw new SyncException(
                    wanted.namespace() + " uses the zone '" + zone
                            + "', which no shard of the following side has. Run sh.addShardToZone() there, and repeat the command.");
        });
        Stream.concat(
                        present.stream()
                                .filter(zone -> !zones.contains(zone))
                                .map(zone -> Bsons.merge(zone, doc("zone", BsonNull.VALUE))),
                        zones.stream())
                .forEach(zone -> {
                    guard.run();
                    target.admin(Bsons.merge(doc("updateZoneKeyRange", wanted.namespace()), zone));
                });
    }

    public void createIndexes(Definition wanted, List<BsonDocument> indexes) {
        // An index that is listed without a collation would otherwise inherit the collection's.
        BsonDocument defaults = wanted.options().containsKey("collation") ? doc("collation", SIMPLE) : doc();
        if (!indexes.isEmpty()) {
            write(
                    "createIndexes",
                    wanted,
                    doc(
                            "indexes",
                            indexes.stream()
                                    .map(index -> Bsons.merge(defaults, Bsons.without(index, List.of("prepareUnique"))))
                                    .toList()));
        }
    }

    private void write(String command, Definition wanted, BsonDocument arguments) {
        guard.run();
        try {
            target.write(command, wanted.namespace(), arguments);
        } catch (MongoCommandException e) {
            throw new MongoException(
                    e.getCode(), command + " on " + wanted.namespace() + " failed: " + e.getErrorMessage(), e);
        }
    }
}
