package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.command.collection.CreateCommand;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Replays the entries that change the catalog, including MongoDB's for {@code system.views} and {@code system.buckets}. A dump
 * can already show a later state, so as in MongoDB an entry for a collection that exists, or no longer exists, is skipped.
 */
@NullMarked
record ReplayedDdl(Snapshots snapshots, CreateCommand create, ReplayedWrites writes, String database) {
    static final String VIEWS = "system.views";

    void command(BsonDocument given, Optional<UUID> uuid) {
        if (given.isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("applyOps: a command entry needs a command in 'o'");
        }
        BsonDocument command = given.clone();
        String name = command.getFirstKey();
        String target = command.get(name) instanceof BsonString text ? text.getValue() : "";
        switch (name) {
            case "create" -> create(target, command, uuid);
            case "renameCollection" -> rename(command);
            case "drop" -> drop(target, command);
            case "createIndexes" ->
                writes.command(database, command.containsKey("key") ? withIndexList(command) : command);
            case "collMod", "dropIndexes" -> {
                Namespace namespace = seriesOr(new Namespace(database, target));
                if (snapshots.catalog().find(namespace).isPresent()) {
                    writes.command(database, command.append(name, new BsonString(namespace.collection())));
                }
            }
            default -> writes.command(database, command);
        }
    }

    private static BsonDocument withIndexList(BsonDocument entry) {
        BsonValue collection = entry.remove("createIndexes");
        return new BsonDocument("createIndexes", collection).append("indexes", new BsonArray(List.of(entry)));
    }

    /** Returns the time series for the name of its buckets, and any other name as it is. */
    private Namespace seriesOr(Namespace namespace) {
        return Buckets.of(snapshots.catalog(), namespace)
                .map(buckets -> buckets.series().namespace())
                .orElse(namespace);
    }

    private void create(String name, BsonDocument command, Optional<UUID> uuid) {
        if (name.equals(VIEWS)) {
            return;
        }
        Namespace namespace = new Namespace(database, name);
        if (command.containsKey("timeseries") && Buckets.isName(namespace)) {
            namespace = TimeSeries.behind(namespace).orElseThrow();
            // These describe the buckets.
            command.remove("validator");
            command.remove("clusteredIndex");
            command.put("create", new BsonString(namespace.collection()));
        }
        command.remove("temp");
        CreateRequest request = CreateRequest.parse(new Fields("create", database, RawDocument.of(command), Map.of()));
        if (snapshots
                .catalog()
                .find(namespace)
                .filter(existing -> uuid.isEmpty() || uuid.get().equals(existing.uuid()))
                .isEmpty()) {
            var _ = create.run(request, uuid, writes.operation());
        }
    }

    private void drop(String name, BsonDocument command) {
        if (!name.equals(VIEWS)) {
            writes.command(database, command);
            return;
        }
        snapshots.catalog().ofDatabase(database).forEach(entry -> dropView(entry.namespace()));
    }

    private void rename(BsonDocument command) {
        Fields fields = new Fields("renameCollection", "admin", RawDocument.of(command), Map.of());
        Namespace named = Namespace.parse(fields.ownString());
        Namespace from = seriesOr(named);
        Namespace target = Namespace.parse(fields.requiredString("to"));
        Namespace to = from.equals(named) ? target : TimeSeries.behind(target).orElse(target);
        if (snapshots.catalog().find(from).isEmpty()) {
            return;
        }
        // The oplog identifies the dropped target by its UUID.
        boolean drop = !command.get("dropTarget", BsonBoolean.FALSE).equals(BsonBoolean.FALSE);
        // The dump may already have the target. As in MongoDB, it is set aside instead of being lost.
        snapshots
                .catalog()
                .find(to)
                .filter(_ -> !drop && !from.equals(to))
                .ifPresent(later -> rename(to, new Namespace(to.database(), "tmp" + later.uuid() + ".rename"), false));
        rename(from, to, drop);
    }

    private void rename(Namespace from, Namespace to, boolean dropTarget) {
        writes.command(
                "admin",
                new BsonDocument("renameCollection", new BsonString(from.toString()))
                        .append("to", new BsonString(to.toString()))
                        .append("dropTarget", BsonBoolean.valueOf(dropTarget)));
    }

    /** Applies an insert, a replacement or a diff in {@code system.views}. */
    void putView(RawDocument which, RawDocument object) {
        Namespace namespace = viewOf(which);
        Optional<CollectionEntry> existing = snapshots.catalog().find(namespace);
        BsonDocument options = object.toBson().clone();
        options.remove("_id");
        // A time series has its view from its creation.
        if (existing.filter(CollectionEntry::isTimeSeries).isPresent()
                || (options.get("viewOn") instanceof BsonString source
                        && source.getValue().equals(TimeSeries.BUCKETS_PREFIX + namespace.collection()))) {
            return;
        }
        if (options.containsKey("$v")) {
            throw ErrorCode.BAD_VALUE.because("applyOps needs the whole definition to change view %s", namespace);
        }
        BsonDocument command = new BsonDocument("create", new BsonString(namespace.collection()));
        command.putAll(options);
        CreateRequest request = CreateRequest.parse(new Fields("create", database, RawDocument.of(command), Map.of()));
        if (request.viewOn().isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("The definition of view %s has no 'viewOn'", namespace);
        }
        ResolvedView.check(snapshots.catalog(), namespace, CreateCommand.options(request));
        dropView(namespace);
        var _ = create.run(request, writes.operation());
    }

    void deleteView(RawDocument which) {
        dropView(viewOf(which));
    }

    private void dropView(Namespace namespace) {
        if (snapshots.catalog().find(namespace).filter(CollectionEntry::isView).isPresent()) {
            writes.command(database, new BsonDocument("drop", new BsonString(namespace.collection())));
        }
    }

    private Namespace viewOf(RawDocument which) {
        if (!(which.get("_id") instanceof BsonString id) || !id.getValue().startsWith(database + ".")) {
            throw ErrorCode.BAD_VALUE.because(
                    "The _id in %s.%s must be the namespace of a view in that database", database, VIEWS);
        }
        return Namespace.parse(id.getValue());
    }
}
