package io.ostraka.backup.ddl;

import io.ostraka.backup.archive.Manifest;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.NamespaceKind;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.change.Change;
import io.ostraka.sharding.catalog.Changelog;
import io.ostraka.sharding.catalog.ClusterCatalog;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * A write in a redo log that belongs to a DDL operation.
 *
 * @param name the command, coordinator type or changelog action
 * @param namespace a collection or database
 * @param body the command, coordinator document or changelog details
 */
@NullMarked
record DdlStep(BsonTimestamp time, Kind kind, String name, String namespace, BsonDocument body) {
    /** In causal order, which decides between equal times. */
    enum Kind {
        /** A write to {@code config.collections}; see {@link CatalogRequests}. */
        CATALOG,
        ANNOUNCED,
        STARTED,
        CONTINUED,
        EVENT,
        ENDED
    }

    private static final BsonString COORDINATORS = new BsonString("config." + ClusterCatalog.COORDINATORS);
    private static final BsonString COLLECTIONS = new BsonString("config.collections");
    private static final BsonString CHANGELOG = new BsonString("config." + Changelog.CHANGES);

    /** Reads the steps in one replica set's log. */
    static void scan(Manifest manifest, Manifest.Part part, Consumer<DdlStep> steps) {
        boolean config = part.shard().equals(ShardId.CONFIG.name());
        var _ = manifest.redo(part).scan(part.log().bytes(), record -> {
            record.applied()
                    .forEach(each ->
                            read(new BsonTimestamp(each.time()), each.proposal().changes(), config, steps));
            return true;
        });
    }

    private static void read(BsonTimestamp time, List<Change> changes, boolean config, Consumer<DdlStep> steps) {
        for (Change change : changes) {
            if (change instanceof Change.Row row) {
                if (new BsonString("c").equals(row.header().get("op"))) {
                    event(time, row.header().toBson()).ifPresent(steps);
                } else if (config && row.header().find("o2") != null) {
                    RawCursor key = row.header().find("o2");
                    metadata(time, row.header(), written(changes, row.after(), key.document()))
                            .ifPresent(steps);
                }
            } else if (config && change instanceof Change.DocumentRow row) {
                metadata(time, row.shared(), written(changes, row.after(), row.key()))
                        .ifPresent(steps);
            }
        }
    }

    /** Returns the written document, or the key of a deleted one. */
    private static RawDocument written(List<Change> changes, int position, RawDocument key) {
        return position >= 0 && changes.get(position) instanceof Change.PutRecord put ? put.document() : key;
    }

    private static Optional<DdlStep> event(BsonTimestamp time, BsonDocument header) {
        Namespace namespace = Namespace.parse(header.getString("ns").getValue());
        BsonDocument command = header.getDocument("o");
        String name = command.getFirstKey();
        NamespaceKind kind = NamespaceKind.of(namespace);
        boolean internal = header.containsKey("moved")
                || kind == NamespaceKind.INTERNAL
                || kind == NamespaceKind.SHARDING
                || (kind != NamespaceKind.ORDINARY && name.equals("create"));
        return internal
                ? Optional.empty()
                : Optional.of(new DdlStep(
                        time,
                        Kind.EVENT,
                        name,
                        name.equals("dropDatabase") ? namespace.database() : namespace.toString(),
                        command));
    }

    private static Optional<DdlStep> metadata(BsonTimestamp time, RawDocument header, RawDocument document) {
        if (COLLECTIONS.equals(header.get("ns")) && document.get("_id") instanceof BsonString name) {
            return Optional.of(
                    new DdlStep(time, Kind.CATALOG, "", name.getValue(), CatalogRequests.pendingIn(document.toBson())));
        }
        if (CHANGELOG.equals(header.get("ns"))
                && document.get("what") instanceof BsonString what
                && what.getValue().matches("drop\\w+\\.start")) {
            BsonDocument entry = document.toBson();
            return Optional.of(new DdlStep(
                    time,
                    Kind.ANNOUNCED,
                    what.getValue().replace(".start", ""),
                    entry.getString("ns").getValue(),
                    entry.getDocument("details")));
        }
        // A moved collection is sharded in one write, without a coordinator. Only that entry has a "shard" field.
        if (CHANGELOG.equals(header.get("ns"))
                && new BsonString("shardCollection.end").equals(document.get("what"))
                && document.get("ns") instanceof BsonString name
                && document.get("details") instanceof BsonDocument details
                && details.containsKey("shard")) {
            return Optional.of(new DdlStep(time, Kind.EVENT, "shardCollection", name.getValue(), details));
        }
        if (!COORDINATORS.equals(header.get("ns")) || !(document.get("_id") instanceof BsonDocument id)) {
            return Optional.empty();
        }
        Kind kind = switch (header.toBson().getString("op").getValue()) {
            case "i" -> Kind.STARTED;
            case "u" -> Kind.CONTINUED;
            default -> Kind.ENDED;
        };
        BsonDocument body = document.toBson();
        if (CatalogRequests.retainsLayout(body)) {
            kind = Kind.ENDED;
        }
        body.keySet().retainAll(Set.of("to", "replaced", "request", "asked"));
        return Optional.of(new DdlStep(
                time, kind, id.getString("type").getValue(), id.getString("ns").getValue(), body));
    }
}
