package io.ostraka.node.watch;

import io.ostraka.command.dispatch.SessionIds;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.UpdatedPaths;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexDefinition;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** Makes events of rows of the oplog, as one stream asks for them. */
final class ChangeEvents {
    /** Events of one row, and whether the stream ends with them. */
    record Shown(List<RawDocument> events, boolean ends) {
        static final Shown NOTHING = new Shown(List.of(), false);
    }

    private static final BsonDocument ID_INDEX = BsonDocument.parse("{v: 2, key: {_id: 1}, name: '_id_'}");

    private final ChangeStreamRequest spec;

    private final int step;

    ChangeEvents(ChangeStreamRequest spec, int step) {
        this.step = step;
        this.spec = spec;
    }

    /** @param snapshots where {@code updateLookup} finds the current document */
    Shown of(OplogRow row, Snapshots snapshots) {
        OplogRow.Header header = row.header();
        if (header.moved()) {
            return Shown.NOTHING;
        }
        return switch (header.kind()) {
            case NOOP -> sharded(row);
            case COMMAND -> command(row);
            case INSERT, UPDATE, DELETE ->
                spec.concerns(header.namespace()) ? new Shown(List.of(document(row, snapshots)), false) : Shown.NOTHING;
        };
    }

    private ResumeToken token(OplogRow row, ResumeToken.Kind kind) {
        return new ResumeToken(row.time(), step, spec.shard().orElse(""), row.number(), kind, 0);
    }

    /** Reports the no-op entry that the primary shard writes when a collection becomes sharded. */
    private Shown sharded(OplogRow row) {
        RawDocument note = row.header().command().orElse(RawDocument.EMPTY);
        if (!spec.expanded()
                || !"shardCollection".equals(note.firstName())
                || !spec.concerns(row.header().namespace())) {
            return Shown.NOTHING;
        }
        RawBuilder event = begin(row, "shardCollection", ResumeToken.Kind.EVENT)
                .element(note.find("collectionUUID"))
                .put("ns", ns(row.header().namespace()))
                .value("operationDescription", note.find("shardCollection"));
        return new Shown(List.of(event.build()), false);
    }

    /** Returns the namespaces whose streams can have an event for a command or no-op entry. */
    static List<Namespace> namespacesOfCommand(OplogRow.Header header) {
        RawDocument command = header.command().orElse(RawDocument.EMPTY);
        if (header.kind() == OplogRow.Kind.NOOP && !"shardCollection".equals(command.firstName())) {
            return List.of();
        }
        return "renameCollection".equals(command.firstName())
                ? List.of(header.namespace(), Namespace.parse(command.find("to").string()))
                : List.of(header.namespace());
    }

    static BsonDocument ns(Namespace namespace) {
        return new BsonDocument("db", new BsonString(namespace.database()))
                .append("coll", new BsonString(namespace.collection()));
    }

    private RawBuilder begin(OplogRow row, String type, ResumeToken.Kind kind) {
        RawBuilder event = new RawBuilder(512)
                .put("_id", token(row, kind).toRaw())
                .put("operationType", type)
                .put("clusterTime", new BsonTimestamp(row.time()))
                .put("wallTime", new BsonDateTime(row.header().wallMillis()));
        if (spec.expanded() && kind == ResumeToken.Kind.EVENT) {
            row.header().collection().ifPresent(uuid -> event.put("collectionUUID", new BsonBinary(uuid)));
        }
        return event;
    }

    /** Returns the {@code operationType} of an entry that wrote a document. */
    static String typeOfWrite(OplogRow.Header header) {
        return switch (header.kind()) {
            case INSERT -> "insert";
            case UPDATE ->
                header.update().map(paths -> paths.find("replace") != null).orElse(true) ? "replace" : "update";
            default -> "delete";
        };
    }

    private RawDocument document(OplogRow row, Snapshots snapshots) {
        OplogRow.Header header = row.header();
        Optional<RawDocument> update = header.update();
        String type = typeOfWrite(header);
        boolean replaces = type.equals("replace");
        RawBuilder event = begin(row, type, ResumeToken.Kind.EVENT);
        header.statement()
                .filter(of -> of.number() == OplogRow.Statement.OF_TRANSACTION)
                .ifPresent(of -> event.put("txnNumber", of.txnNumber()).put("lsid", SessionIds.withUser(of.lsid())));
        if (header.kind() == OplogRow.Kind.INSERT || header.kind() == OplogRow.Kind.UPDATE && replaces) {
            event.put("fullDocument", row.after().orElseThrow());
        } else if (header.kind() == OplogRow.Kind.UPDATE) {
            after(event, row, snapshots);
        }
        event.put("ns", RawDocument.of(ns(header.namespace())));
        header.documentKey().ifPresent(key -> event.put("documentKey", key));
        if (header.kind() == OplogRow.Kind.UPDATE && !replaces) {
            event.put(
                    "updateDescription",
                    description(update.orElseThrow(), row.after().orElseThrow()));
        }
        if (header.kind() != OplogRow.Kind.INSERT) {
            before(event, row);
        }
        return event.build();
    }

    private void after(RawBuilder event, OplogRow row, Snapshots snapshots) {
        switch (spec.after()) {
            case DEFAULT -> {}
            case WHEN_AVAILABLE, REQUIRED ->
                event.put("fullDocument", row.after().orElseThrow());
            case LOOKUP -> {
                // Privileges belong to the name. A lookup by UUID would follow a rename out of the user's reach.
                Optional<RawDocument> now;
                try (Snapshot snapshot = snapshots.open()) {
                    now = snapshot.find(row.header().namespace())
                            .filter(collection -> !collection.isView())
                            .flatMap(collection -> now(row, snapshot, collection));
                }
                if (now.isPresent()) {
                    event.put("fullDocument", now.get());
                } else {
                    event.put("fullDocument", BsonNull.VALUE);
                }
            }
        }
    }

    /** The document as it is now; among several of its {@code _id} the one that has its shard key. */
    private static Optional<RawDocument> now(OplogRow row, Snapshot snapshot, CollectionEntry collection) {
        BsonValue id = row.header().documentKey().orElseThrow().get("_id");
        List<RawDocument> equal = Lookup.all(
                        snapshot, collection, collection.collation().key(id))
                .stream()
                .map(StoredRecord::document)
                .toList();
        // A sole match may have had its shard key updated since, but a key that derives from the _id cannot change.
        boolean keyIsFixed = collection
                .ownership()
                .filter(ownership -> ownership.key().isOfId())
                .isPresent();
        if (equal.size() < 2 && (!keyIsFixed || Lookup.isUnique(collection))) {
            return equal.stream().findFirst();
        }
        ShardKey key = collection.ownership().orElseThrow().key();
        byte[] own = key.keyOfStored(row.after().orElseThrow());
        return equal.stream()
                .filter(each -> Arrays.equals(key.keyOfStored(each), own))
                .findFirst();
    }

    private void before(RawBuilder event, OplogRow row) {
        if (spec.before() == ChangeStreamRequest.Before.OFF) {
            return;
        }
        if (row.header().preImage() && row.before().isPresent()) {
            event.put("fullDocumentBeforeChange", row.before().get());
        } else {
            event.put("fullDocumentBeforeChange", BsonNull.VALUE);
        }
    }

    private RawDocument description(RawDocument paths, RawDocument after) {
        if (paths.get(UpdatedPaths.FIELD) instanceof BsonDocument nested) {
            return UpdateDescription.of(nested, after, spec.expanded());
        }
        RawBuilder description = new RawBuilder(256).openDocument("updatedFields");
        FieldLookup fields = new FieldLookup(after);
        RawCursor path = paths.find("s").document().cursor();
        while (path.next()) {
            String name = path.string();
            description.value(name, FieldNames.at(fields, after, name));
        }
        description
                .close()
                .putArray("removedFields", paths.find("r").document())
                .openArray("truncatedArrays")
                .close();
        if (spec.expanded()) {
            description.put("disambiguatedPaths", FieldNames.ambiguous(fields, paths, after));
        }
        return description.build();
    }

    private Shown command(OplogRow row) {
        OplogRow.Header header = row.header();
        RawDocument command = header.command().orElse(RawDocument.EMPTY);
        String name = String.valueOf(command.firstName());
        Namespace namespace = header.namespace();
        return switch (name) {
            case "drop" ->
                spec.concerns(namespace)
                        ? ending(row, event(row, "drop", namespace).build())
                        : Shown.NOTHING;
            case "renameCollection" ->
                rename(row, namespace, Namespace.parse(command.find("to").string()));
            case "dropDatabase" ->
                spec.concerns(namespace) ? databaseDropped(row, namespace.database()) : Shown.NOTHING;
            case "create", "createIndexes", "dropIndexes", "collMod" -> {
                if (!spec.expanded() || !spec.concerns(namespace)) {
                    yield Shown.NOTHING;
                }
                yield new Shown(List.of(described(row, name, command)), false);
            }
            default -> Shown.NOTHING;
        };
    }

    /** An event that is shown only where expanded ones are asked for. */
    private RawDocument described(OplogRow row, String name, RawDocument command) {
        RawBuilder event = event(
                        row,
                        name.equals("collMod") ? "modify" : name,
                        row.header().namespace())
                .openDocument("operationDescription");
        switch (name) {
            case "createIndexes", "dropIndexes" ->
                event.openArray("indexes").put("0", indexSpec(command)).close();
            case "create" -> {
                if (command.find("viewOn") == null) {
                    event.put("idIndex", ID_INDEX);
                }
                described(event, command);
            }
            default -> described(event, command);
        }
        event.close();
        if (name.equals("create")) {
            event.put(
                    "nsType",
                    command.find("viewOn") != null
                            ? "view"
                            : command.find("timeseries") != null ? "timeseries" : "collection");
        }
        RawCursor before = command.find(CollectionWriter.STATE_BEFORE);
        if (before != null) {
            event.element(before);
        }
        return event.build();
    }

    private static RawDocument indexSpec(RawDocument command) {
        BsonDocument spec = command.toBson().getDocument("spec").clone();
        spec.remove(IndexDefinition.SECONDARY);
        return RawDocument.of(spec);
    }

    /** What the command says beside the collection's name. */
    private static void described(RawBuilder event, RawDocument command) {
        RawCursor field = command.cursor();
        boolean named = field.next();
        while (named && field.next()) {
            if (!field.nameEquals(CollectionWriter.STATE_BEFORE)) {
                event.element(field);
            }
        }
    }

    private RawBuilder event(OplogRow row, String type, Namespace namespace) {
        return begin(row, type, ResumeToken.Kind.EVENT).put("ns", RawDocument.of(ns(namespace)));
    }

    private Shown rename(OplogRow row, Namespace from, Namespace to) {
        if (!spec.concerns(from) && !spec.concerns(to)) {
            return Shown.NOTHING;
        }
        RawBuilder event = event(row, "rename", from).put("to", RawDocument.of(ns(to)));
        if (spec.expanded()) {
            event.openDocument("operationDescription").put("to", RawDocument.of(ns(to)));
            BsonValue dropped = row.header().command().orElseThrow().get("dropTarget");
            if (dropped != null && dropped.isBinary()) {
                event.put("dropTarget", dropped);
            }
            event.close();
        }
        return ending(row, event.build());
    }

    private Shown databaseDropped(OplogRow row, String database) {
        RawDocument event = begin(row, "dropDatabase", ResumeToken.Kind.EVENT)
                .openDocument("ns")
                .put("db", database)
                .close()
                .build();
        return spec.database().isPresent() ? ended(row, event) : new Shown(List.of(event), false);
    }

    /** An event after which a stream on one collection has nothing more to tell. */
    private Shown ending(OplogRow row, RawDocument event) {
        return spec.collection().isEmpty() ? new Shown(List.of(event), false) : ended(row, event);
    }

    private Shown ended(OplogRow row, RawDocument event) {
        RawDocument end = begin(row, "invalidate", ResumeToken.Kind.INVALIDATE).build();
        return new Shown(List.of(event, end), true);
    }
}
