package io.ostraka.node.local;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.timeseries.BucketCodec;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Writes a stored row as the operations that {@code applyOps} replays, on Ostraka and on MongoDB. */
@NullMarked
final class OplogOperations {
    /** It describes one replica set, and must not be replayed into another. */
    private static final Namespace SET_STATE = new Namespace("admin", "system.replset");

    private final OplogRow row;
    private final OplogRow.Header header;
    private final Namespace namespace;
    private final String buckets;
    private final List<RawDocument> operations = new ArrayList<>();

    private OplogOperations(OplogRow row) {
        this.row = row;
        header = row.header();
        namespace = header.namespace();
        buckets = TimeSeries.BUCKETS_PREFIX + namespace.collection();
    }

    /** Returns at least one operation. */
    static List<RawDocument> of(OplogRow row, Catalog catalog) {
        OplogOperations writer = new OplogOperations(row);
        if (writer.namespace.equals(SET_STATE)) {
            writer.add(new RawBuilder()
                    .put("op", "n")
                    .put("ns", "")
                    .put("o", new BsonDocument("msg", new BsonString(writer.namespace + " changed"))));
            return writer.operations;
        }
        switch (row.header().kind()) {
            case NOOP ->
                writer.add(writer.begin("n", "").put("o", row.header().command().orElse(RawDocument.EMPTY)));
            case COMMAND ->
                writer.command(row.header()
                        .command()
                        .orElse(RawDocument.EMPTY)
                        .toBson()
                        .clone());
            case INSERT, UPDATE, DELETE ->
                writer.series(catalog).ifPresentOrElse(writer::measurement, writer::document);
        }
        return writer.operations;
    }

    /** Earlier releases recorded neither the options of a time series nor the previous version of a measurement. */
    private Optional<TimeSeries> series(Catalog catalog) {
        return header.command()
                .map(options -> TimeSeries.of(options.toBson()))
                .or(() -> header.collection()
                        .flatMap(catalog::find)
                        .filter(CollectionEntry::isTimeSeries)
                        .map(found -> new Buckets(found).layout()))
                .filter(_ ->
                        header.kind() == OplogRow.Kind.INSERT || row.before().isPresent());
    }

    private RawBuilder begin(String kind, String name) {
        RawBuilder operation = new RawBuilder(256).put("op", kind).put("ns", name);
        header.collection().ifPresent(uuid -> operation.put("ui", new BsonBinary(uuid)));
        return operation;
    }

    private void add(RawBuilder operation) {
        if (header.moved()) {
            operation.put("fromMigrate", true);
        }
        operations.add(operation.build());
    }

    private void document() {
        RawBuilder operation = begin(header.kind().letter(), namespace.toString());
        if (header.kind() == OplogRow.Kind.DELETE) {
            add(operation.put("o", header.documentKey().orElse(RawDocument.EMPTY)));
            return;
        }
        RawDocument after = row.after().orElseThrow();
        operation.put(
                "o", header.update().map(paths -> UpdateEntry.of(paths, after)).orElse(after));
        header.documentKey().ifPresent(key -> operation.put("o2", key));
        add(operation);
    }

    /** Writes the bucket that mongodump shows for the measurement. A delete names the measurement in {@code o2}. */
    private void measurement(TimeSeries series) {
        String name = namespace.database() + "." + buckets;
        Optional<RawDocument> after =
                row.after().map(found -> RawDocument.of(BucketCodec.pack(series, found.toBson())));
        Optional<RawDocument> previous = row.before()
                .map(found -> idOf(RawDocument.of(
                        BucketCodec.pack(series, series.identity(found).toBson()))));
        boolean sameBucket = previous.isPresent() && previous.equals(after.map(OplogOperations::idOf));
        if (previous.isPresent() && !sameBucket) {
            add(begin("d", name)
                    .put("o", previous.get())
                    .put("o2", header.documentKey().orElseThrow()));
        }
        after.ifPresent(bucket ->
                add(begin(sameBucket ? "u" : "i", name).put("o", bucket).put("o2", idOf(bucket))));
    }

    private static RawDocument idOf(RawDocument bucket) {
        return new RawBuilder(32).put("_id", bucket.get("_id")).build();
    }

    private void command(BsonDocument command) {
        Optional<BsonValue> before = Optional.ofNullable(command.remove(CollectionWriter.STATE_BEFORE));
        Optional<BsonDocument> series = before.map(state -> state.asDocument()
                .getDocument("collectionOptions", new BsonDocument())
                .getDocument("timeseries", null));
        switch (command.isEmpty() ? "" : command.getFirstKey()) {
            case "createIndexes" -> {
                if (command.remove("spec") instanceof BsonDocument spec) {
                    command.putAll(ListedOptions.of(spec));
                }
                command(command, Optional.empty());
            }
            case "create" -> {
                command.computeIfPresent(
                        "expireAfterSeconds", (_, seconds) -> new BsonInt64((long) Values.toDouble(seconds)));
                command(withIdIndex(ListedOptions.of(command)), Optional.empty());
            }
            case "renameCollection" ->
                series.ifPresentOrElse(
                        _ -> renameSeries(
                                command, before.orElseThrow().asDocument().getDocument("collectionOptions")),
                        () -> rename(command));
            case "dropIndexes" -> command(command, Optional.ofNullable(command.remove("spec")));
            case "drop" -> {
                if (series.isPresent()) {
                    commandByName(command, Optional.empty());
                    command(new BsonDocument("drop", new BsonString(buckets)), Optional.empty());
                } else {
                    command(command, Optional.empty());
                }
            }
            case "collMod" -> collMod(command, before, series);
            default -> command(command, before);
        }
    }

    /** Without it, MongoDB creates an index of version 1. */
    private static BsonDocument withIdIndex(BsonDocument create) {
        if (Stream.of("viewOn", "timeseries", "clusteredIndex").anyMatch(create::containsKey)) {
            return create;
        }
        BsonDocument index = IndexDefinition.ID.toDocument().toBson().clone();
        Optional.ofNullable(create.get("collation")).ifPresent(collation -> index.put("collation", collation));
        return create.append("idIndex", index);
    }

    /** MongoDB ends a rename to another database with a drop, by which mongorestore forgets the source's indexes. */
    private void rename(BsonDocument command) {
        command(command, Optional.empty());
        if (!Namespace.parse(command.getString("to").getValue()).database().equals(namespace.database())) {
            // The UUID now belongs to the target.
            commandByName(new BsonDocument("drop", new BsonString(namespace.collection())), Optional.empty());
        }
    }

    /** MongoDB renames the buckets, and reads them through a view that has the name of the time series. */
    private void renameSeries(BsonDocument rename, BsonDocument options) {
        Namespace target = Namespace.parse(rename.getString("to").getValue());
        String targetBuckets = TimeSeries.BUCKETS_PREFIX + target.collection();
        command(
                rename.append("renameCollection", new BsonString(namespace.database() + "." + buckets))
                        .append("to", new BsonString(target.database() + "." + targetBuckets)),
                Optional.empty());
        BsonDocument unpack = options.getDocument("timeseries").clone();
        unpack.keySet().retainAll(Set.of("timeField", "metaField", "bucketMaxSpanSeconds"));
        BsonDocument view = new BsonDocument("_id", new BsonString(target.toString()))
                .append("viewOn", new BsonString(targetBuckets))
                .append("pipeline", new BsonArray(List.of(new BsonDocument("$_internalUnpackBucket", unpack))));
        Optional.ofNullable(ListedOptions.of(options).get("collation"))
                .ifPresent(collation -> view.put("collation", collation));
        add(new RawBuilder()
                .put("op", "d")
                .put("ns", namespace.database() + ".system.views")
                .put("o", new BsonDocument("_id", new BsonString(namespace.toString()))));
        add(new RawBuilder()
                .put("op", "i")
                .put("ns", target.database() + ".system.views")
                .put("o", view));
    }

    private void collMod(BsonDocument command, Optional<BsonValue> before, Optional<BsonDocument> series) {
        // mongorestore accepts only the types that MongoDB logs.
        if (command.get("index") instanceof BsonDocument index) {
            index.replaceAll((name, value) -> switch (name) {
                case "expireAfterSeconds" ->
                    value.isNumber() || value.isDecimal128() ? new BsonInt64((long) Values.toDouble(value)) : value;
                case "hidden", "unique", "prepareUnique" -> BsonBoolean.valueOf(Values.isTrue(value));
                default -> value;
            });
        }
        // Another granularity changes the IDs of the buckets shown. MongoDB rejects that change under the name of the
        // time series.
        if (command.containsKey("timeseries")) {
            commandByName(command, before);
            return;
        }
        if (series.isEmpty()) {
            command(command, before);
            return;
        }
        // mongorestore files the indexes under the name of the time series, and MongoDB keeps the options with the
        // buckets.
        if (command.remove("index") instanceof BsonDocument index) {
            command(new BsonDocument("collMod", command.get("collMod")).append("index", index), before);
        }
        if (command.size() > 1 || operations.isEmpty()) {
            command(command.append("collMod", new BsonString(buckets)), before);
        }
    }

    private void command(BsonDocument command, Optional<BsonValue> second) {
        addCommand(begin("c", namespace.database() + ".$cmd"), command, second);
    }

    /** Omits the UUID, which MongoDB prefers to the name. That of a time series would lead it to the buckets. */
    private void commandByName(BsonDocument command, Optional<BsonValue> second) {
        addCommand(new RawBuilder().put("op", "c").put("ns", namespace.database() + ".$cmd"), command, second);
    }

    private void addCommand(RawBuilder operation, BsonDocument command, Optional<BsonValue> second) {
        operation.put("o", RawDocument.of(command));
        second.ifPresent(value -> operation.put("o2", value));
        add(operation);
    }
}
