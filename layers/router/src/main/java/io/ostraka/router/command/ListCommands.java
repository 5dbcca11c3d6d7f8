package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.request.catalog.ListCollectionsRequest;
import io.ostraka.command.request.catalog.ListDatabasesRequest;
import io.ostraka.command.request.catalog.ListedBuckets;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StreamCursor;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * {@code listDatabases}, which adds up what all shards and the config servers hold, and {@code listCollections}.
 */
final class ListCommands {
    private static final Set<String> OF_THE_CONFIG_SERVERS = Set.of("admin", "config");

    private final ClusterServices services;
    private final ConfigPassage config;
    private final ListedCollections listed;

    ListCommands(ClusterServices services) {
        this.services = services;
        this.config = new ConfigPassage(services);
        this.listed = new ListedCollections(
                new OpenOnShards(services.gather(), services.shards(), services.threads(), services.clock()), services);
    }

    List<Command<?>> all() {
        return List.of(
                CatalogSpecs.LIST_COLLECTIONS.handleRaw(this::collections),
                CatalogSpecs.LIST_DATABASES.handleRaw(this::databases));
    }

    private RawDocument collections(ListCollectionsRequest request, Operation operation) {
        BatchReply batch =
                BatchReply.first(request.namespace(), request.batchSize().orElse(Integer.MAX_VALUE));
        boolean hidesRows = operation.client().permit().hidesRows();
        if (!hidesRows && ConfigPassage.concerns(request.database())) {
            return config.open(operation, request.namespace(), batch.maxDocuments());
        }
        List<RawDocument> rows =
                hidesRows ? visibleCollections(request, operation) : matchingCollections(request, operation);
        return services.cursors()
                .open(
                        new StreamCursor(operation, _ -> ChargedStream.ofListing(rows)),
                        request.namespace(),
                        batch,
                        false,
                        false,
                        operation);
    }

    private List<RawDocument> matchingCollections(ListCollectionsRequest request, Operation operation) {
        DocumentTest wanted = FilterCompiler.compile(FilterParser.parse(request.filter()), services.context(operation));
        RawDocument command = Forward.without(operation.request(), Set.of("filter", "cursor", "nameOnly"))
                .put("nameOnly", request.nameOnly() && request.filter().isEmpty())
                .build();
        List<RawDocument> rows = new ArrayList<>(list(request.database(), command, request.filter(), operation));
        ListedBuckets.seriesOf(request.filter())
                .filter(_ -> rows.stream().noneMatch(wanted::test))
                .ifPresent(series -> list(
                                request.database(),
                                command,
                                new RawBuilder().put("name", series).build(),
                                operation)
                        .forEach(row -> ListedBuckets.rowOf(row).ifPresent(rows::add)));
        return rows.stream()
                .filter(wanted::test)
                .map(row -> request.nameOnly()
                        ? new RawBuilder()
                                .element(row.find("name"))
                                .element(row.find("type"))
                                .build()
                        : row)
                .toList();
    }

    private List<RawDocument> list(String database, RawDocument command, RawDocument filter, Operation operation) {
        return services.cache()
                .contents(database, operation)
                .map(contents -> listed.list(database, contents, command, filter, operation))
                .orElse(List.of());
    }

    /** Runs the user's filter on the router, because shards do not know which collections the user may see. */
    private List<RawDocument> visibleCollections(ListCollectionsRequest request, Operation operation) {
        DocumentTest wanted = FilterCompiler.compile(FilterParser.parse(request.filter()), services.context(operation));
        String database = request.database();
        RawDocument command =
                Forward.without(operation.request(), Set.of("filter", "cursor")).build();
        List<RawDocument> rows = new ArrayList<>();
        if (ConfigPassage.concerns(database)) {
            ShardCursor.onConfig(services.config(), database, command, operation)
                    .forEach(operation, rows::add);
        } else {
            rows.addAll(list(database, command, RawDocument.EMPTY, operation));
        }
        return operation.client().permit().visible(rows).stream()
                .filter(wanted::test)
                .toList();
    }

    /** What one database holds, as it is added up. */
    private static final class Sum {
        private long bytes;
        private boolean empty = true;
        private final BsonDocument shards = new BsonDocument();
    }

    private RawDocument databases(ListDatabasesRequest request, Operation operation) {
        Set<ShardId> shards = new LinkedHashSet<>(services.shards().all(operation));
        boolean configIsShard = !shards.add(ShardId.CONFIG);
        List<ShardId> all = List.copyOf(shards);
        RawDocument command = new RawBuilder().put("listDatabases", 1).build();
        List<RawDocument> replies = services.gather()
                .replies(
                        "admin",
                        all.stream()
                                .map(shard -> ShardRequest.read(shard, command))
                                .toList(),
                        operation);
        Map<String, Sum> sums = new TreeMap<>();
        Iterator<ShardId> answered = all.iterator();
        for (RawDocument reply : replies) {
            ShardId shard = answered.next();
            for (BsonValue row : reply.toBson().getArray("databases")) {
                add(sums, shard, configIsShard, row.asDocument());
            }
        }
        return reply(sums, request, operation);
    }

    private static void add(Map<String, Sum> sums, ShardId shard, boolean configIsShard, BsonDocument row) {
        String name = row.getString("name").getValue();
        boolean isConfig = shard.equals(ShardId.CONFIG);
        boolean counts = OF_THE_CONFIG_SERVERS.contains(name) ? isConfig : !isConfig || configIsShard;
        if (!counts || name.equals("local")) {
            return;
        }
        Sum sum = sums.computeIfAbsent(name, _ -> new Sum());
        long bytes = row.isNumber("sizeOnDisk") ? row.getNumber("sizeOnDisk").longValue() : 0;
        sum.bytes += bytes;
        sum.empty &= row.getBoolean("empty", BsonBoolean.FALSE).getValue();
        sum.shards.append(shard.name(), new BsonInt64(bytes));
    }

    private RawDocument reply(Map<String, Sum> sums, ListDatabasesRequest request, Operation operation) {
        DocumentTest wanted = FilterCompiler.compile(FilterParser.parse(request.filter()), services.context(operation));
        BsonArray rows = new BsonArray();
        long total = 0;
        for (Map.Entry<String, Sum> entry : sums.entrySet()) {
            Sum sum = entry.getValue();
            BsonDocument row = new BsonDocument("name", new BsonString(entry.getKey()));
            if (!request.nameOnly()) {
                row.append("sizeOnDisk", new BsonInt64(sum.bytes))
                        .append("empty", BsonBoolean.valueOf(sum.empty))
                        .append("shards", sum.shards);
            }
            if (operation.client().permit().visible(List.of(RawDocument.of(row))).stream()
                    .anyMatch(wanted::test)) {
                rows.add(row);
                total += sum.bytes;
            }
        }
        BsonDocument reply = new BsonDocument("databases", rows);
        if (!request.nameOnly()) {
            reply.append("totalSize", new BsonInt64(total)).append("totalSizeMb", new BsonInt64(total >> 20));
        }
        return RawDocument.of(reply);
    }
}
