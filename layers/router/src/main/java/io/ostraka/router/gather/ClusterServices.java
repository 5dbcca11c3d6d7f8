package io.ostraka.router.gather;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.query.run.RunContext;
import io.ostraka.router.remote.ConfigServers;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.remote.Threads;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.transaction.RoutedTransactions;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.bson.BsonDocument;

/** What a router's commands work with. */
public record ClusterServices(
        ConflictQueue conflicts,
        PromisedKeys promisedKeys,
        ConfigServers config,
        Shards shards,
        RoutingCache cache,
        StaleRetry retry,
        ScatterGather gather,
        Threads threads,
        CursorRegistry cursors,
        ClusterTimeSource time,
        Clock clock,
        Ids ids,
        RouterContexts contexts,
        PlanExecutor executor) {

    /** What a query that runs here may know. */
    public RunContext context(Operation operation) {
        return contexts.create(operation);
    }

    /** All documents of a collection that the config servers keep, as they are now. */
    public List<BsonDocument> ofConfig(String collection, Operation operation) {
        return ofConfig(collection, new BsonDocument(), operation);
    }

    /** Returns the matching documents of a collection in {@code config}. */
    public List<BsonDocument> ofConfig(String collection, BsonDocument filter, Operation operation) {
        RawDocument find = new RawBuilder()
                .put("find", collection)
                .put("filter", RawDocument.of(filter))
                .build();
        ShardCursor cursor = ShardCursor.onConfig(config, "config", find, operation);
        List<BsonDocument> rows = new ArrayList<>();
        cursor.forEach(operation, row -> rows.add(row.toBson()));
        return rows;
    }

    /** Creates the services without contacting the cluster. {@code time} is the one that {@code client} advances. */
    public static ClusterServices connect(
            ClusterClient client,
            String configServers,
            ClusterTimeSource time,
            Clock clock,
            Ids ids,
            RandomGenerator random,
            SpillSpace spill) {
        ConfigServers config = new ConfigServers(client, configServers);
        Shards shards = new Shards(client, config);
        RoutingCache cache = new RoutingCache(shards, clock);
        Threads threads = new Threads();
        ReadTimes times = new ReadTimes(time, clock, shards, threads);
        StaleRetry retry = new StaleRetry(cache, times);
        ScatterGather gather = new ScatterGather(
                shards,
                threads,
                new RoutedTransactions(shards, threads, times::startTransaction, clock, ids),
                times,
                clock);
        RouterContexts contexts = new RouterContexts(time, clock, random, spill);
        return new ClusterServices(
                new ConflictQueue(),
                new PromisedKeys(),
                config,
                shards,
                cache,
                retry,
                gather,
                threads,
                new CursorRegistry(CursorRegistry.Limits.DEFAULT, clock, ids),
                time,
                clock,
                ids,
                contexts,
                new PlanExecutor(cache, retry, gather, new OpenOnShards(gather, shards, threads, clock), contexts));
    }
}
