package io.ostraka.sharding.shard;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.read.MapReduceRequest;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.query.pipeline.Pipeline;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * User data that a command reads or changes. Commands that report on a member, such as {@code collStats} and {@code listIndexes},
 * have no targets, and neither have the databases {@code admin}, {@code config} and {@code local}.
 *
 * @param database empty for all databases
 * @param collection empty for a whole database
 */
@NullMarked
record DirectTarget(String database, String collection, Use use) {
    enum Use {
        READ,
        /** Changes only what exists. */
        CHANGE,
        /** Can create the collection. */
        CREATE,
        /** Drops or renames what exists. */
        REMOVE,
        /** Can create the collection, and drops one that exists. */
        REPLACE;

        boolean creates() {
            return this == CREATE || this == REPLACE;
        }

        boolean removes() {
            return this == REMOVE || this == REPLACE;
        }
    }

    private static final Set<String> INTERNAL_DATABASES = Set.of("admin", "config", "local");
    private static final String BUCKETS_PREFIX = "system.buckets.";

    static boolean isUserDatabase(String database) {
        return !INTERNAL_DATABASES.contains(database);
    }

    String name() {
        return database.isEmpty() ? "*" : collection.isEmpty() ? database : database + "." + collection;
    }

    /** Returns the targets of a command, with the collections under the views that it reads. */
    static List<DirectTarget> of(String command, Fields fields, Catalog catalog) {
        Finder finder = new Finder(catalog);
        finder.command(command, fields);
        return List.copyOf(finder.targets);
    }

    /** Skips malformed arguments, which the command itself reports. */
    private static final class Finder {
        private final Catalog catalog;
        private final Set<DirectTarget> targets = new LinkedHashSet<>();

        Finder(Catalog catalog) {
            this.catalog = catalog;
        }

        void command(String command, Fields fields) {
            String database = fields.database();
            RawDocument body = fields.body();
            switch (command) {
                case "find", "count", "distinct" -> add(database, fields.own(), Use.READ);
                case "insert", "update", "findAndModify", "findandmodify", "create", "createIndexes" ->
                    add(database, fields.own(), Use.CREATE);
                case "delete",
                        "dropIndexes",
                        "deleteIndexes",
                        "collMod",
                        "createSearchIndexes",
                        "updateSearchIndex",
                        "dropSearchIndex" -> add(database, fields.own(), Use.CHANGE);
                case "drop", "convertToCapped" -> add(database, fields.own(), Use.REMOVE);
                case "aggregate" -> aggregate(database, fields.own(), documents(body.find("pipeline")));
                case "mapReduce", "mapreduce" ->
                    command("aggregate", MapReduceRequest.parse(fields).aggregateFields());
                case "bulkWrite" ->
                    BulkWriteRequest.parse(fields)
                            .ops()
                            .forEach(op -> add(
                                    op.namespace().database(),
                                    op.namespace().collection(),
                                    op.kind() == BulkWriteRequest.Kind.DELETE ? Use.CHANGE : Use.CREATE));
                case "renameCollection" -> {
                    addFullName(fields.own(), Use.REMOVE);
                    addFullName(body.get("to"), Use.REPLACE);
                }
                case "cloneCollectionAsCapped" -> {
                    add(database, fields.own(), Use.READ);
                    add(database, body.get("toCollection"), Use.CREATE);
                }
                case "filemd5" ->
                    add(
                            database,
                            (body.get("root") instanceof BsonString root ? root.getValue() : "fs") + ".chunks",
                            Use.READ);
                case "dropDatabase" -> add(database, "", Use.REMOVE);
                case "listWrites" -> add(database, textOf(fields.own()), Use.READ);
                case "explain" -> nested(database, fields.requiredOwnDocument());
                case "applyOps" -> documents(body.find("applyOps")).forEach(this::oplogEntry);
                default -> {}
            }
        }

        private void nested(String database, RawDocument body) {
            String command = body.firstName();
            if (command != null) {
                command(command, new Fields(command, database, body, Map.of()));
            }
        }

        private void oplogEntry(RawDocument entry) {
            String kind = textOf(entry.get("op"));
            RawCursor object = entry.find("o");
            if (kind.equals("c") && object != null && object.isDocument()) {
                String database = textOf(entry.get("ns")).split("\\.", -1)[0];
                nested(database, object.document());
                // The entries of an index build name their collection under other commands than a client's.
                if (!String.valueOf(object.document().firstName()).equals("renameCollection")) {
                    add(
                            database,
                            object.document()
                                    .get(String.valueOf(object.document().firstName())),
                            Use.CHANGE);
                }
            } else if (!kind.equals("n")) {
                addFullName(entry.get("ns"), kind.equals("d") ? Use.CHANGE : Use.CREATE);
            }
        }

        private void aggregate(String database, BsonValue source, List<RawDocument> pipeline) {
            if (!pipeline.isEmpty() && pipeline.getFirst().get("$changeStream") instanceof BsonDocument options) {
                if (BsonBoolean.TRUE.equals(options.get("allChangesForCluster"))) {
                    add("", "", Use.READ);
                } else {
                    add(database, textOf(source), Use.READ);
                }
            } else if (!Pipeline.bringsDocuments(pipeline)) {
                add(database, source, Use.READ);
            }
            joins(database, pipeline);
            if (Pipeline.endsByWriting(pipeline)) {
                BsonDocument last = pipeline.getLast().toBson();
                BsonValue output = last.get(last.getFirstKey());
                Use use = last.containsKey("$out") ? Use.REPLACE : Use.CREATE;
                if (output instanceof BsonDocument options && options.containsKey("into")) {
                    output = options.get("into");
                }
                if (output instanceof BsonDocument name) {
                    String other = textOf(name.get("db"));
                    add(other.isEmpty() ? database : other, name.get("coll"), use);
                } else {
                    add(database, output, use);
                }
            }
        }

        private void joins(String database, List<RawDocument> pipeline) {
            Pipeline.collectionsNamed(pipeline).forEach(name -> add(database, new BsonString(name), Use.READ));
        }

        private void addFullName(@Nullable BsonValue name, Use use) {
            String[] parts = textOf(name).split("\\.", 2);
            if (parts.length == 2 && !parts[0].isEmpty()) {
                add(parts[0], new BsonString(parts[1]), use);
            }
        }

        private void add(String database, @Nullable BsonValue collection, Use use) {
            if (!textOf(collection).isEmpty()) {
                add(database, textOf(collection), use);
            }
        }

        private void add(String database, String name, Use use) {
            if (!isUserDatabase(database) || name.equals("system.profile")) {
                return;
            }
            boolean buckets = name.startsWith(BUCKETS_PREFIX)
                    && catalog.find(database + "." + name).isEmpty();
            DirectTarget target =
                    new DirectTarget(database, buckets ? name.substring(BUCKETS_PREFIX.length()) : name, use);
            if (targets.add(target) && use == Use.READ && !name.isEmpty()) {
                catalog.find(target.name())
                        .flatMap(entry -> ResolvedView.of(catalog, entry.namespace()))
                        .ifPresent(view -> {
                            add(database, view.source().collection(), Use.READ);
                            joins(database, view.pipeline());
                        });
            }
        }

        private static String textOf(@Nullable BsonValue value) {
            return value instanceof BsonString text ? text.getValue() : "";
        }

        private static List<RawDocument> documents(@Nullable RawCursor array) {
            List<RawDocument> documents = new ArrayList<>();
            if (array != null && array.isArray()) {
                for (RawCursor element = array.document().cursor(); element.next(); ) {
                    if (element.isDocument()) {
                        documents.add(element.document());
                    }
                }
            }
            return documents;
        }
    }
}
