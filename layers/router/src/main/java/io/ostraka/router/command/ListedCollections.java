package io.ostraka.router.command;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.routing.DatabaseContents;
import io.ostraka.router.routing.RoutingCache;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The collections of a database as shards list them: those that are tracked by a shard that has some of them, as only such a
 * one hears of their changes, and all others by the database's primary.
 */
final class ListedCollections {
    /** Hides resharding copies and the entries of global indexes. */
    private static final BsonDocument NO_COPY = new BsonDocument(
            "name",
            new BsonDocument(
                    "$not", new BsonDocument("$regex", new BsonString("^system\\.(resharding|globalIndex)\\."))));

    private final OpenOnShards opener;
    private final RoutingCache cache;

    ListedCollections(OpenOnShards opener, RoutingCache cache) {
        this.cache = cache;
        this.opener = opener;
    }

    /**
     * Opens cursors over them.
     *
     * @param command {@code listCollections} with whatever options but a filter
     * @param filter which ones are wanted
     */
    List<ShardCursor> open(
            String name, DatabaseContents contents, RawDocument command, RawDocument filter, Operation operation) {
        Optional<DatabaseContents> current = Optional.of(contents);
        for (int attempt = 1; current.isPresent(); attempt++) {
            try {
                return openOnce(name, current.get(), command, filter, operation);
            } catch (CommandException error) {
                if (error.code() != ErrorCode.STALE_DB_VERSION || attempt == StaleRetry.ATTEMPTS) {
                    throw error;
                }
                current = cache.contents(name, operation);
            }
        }
        return List.of();
    }

    private List<ShardCursor> openOnce(
            String name, DatabaseContents contents, RawDocument command, RawDocument filter, Operation operation) {
        ShardId primary = contents.database().primary();
        Map<ShardId, BsonArray> elsewhere = new TreeMap<>();
        BsonArray all = new BsonArray();
        contents.tracked().forEach((collection, shard) -> {
            if (!shard.equals(primary) && !collection.startsWith(GlobalIndex.ENTRIES_PREFIX)) {
                elsewhere.computeIfAbsent(shard, _ -> new BsonArray()).add(new BsonString(collection));
                all.add(new BsonString(collection));
            }
        });
        Set<ShardId> shards = new LinkedHashSet<>(List.of(primary));
        shards.addAll(elsewhere.keySet());
        return opener.open(
                        name,
                        shards,
                        shard -> shard.equals(primary)
                                ? with(command, filter, named("$nin", all), NO_COPY)
                                        .put(
                                                "databaseVersion",
                                                contents.database().version())
                                        .build()
                                : with(command, filter, named("$in", elsewhere.get(shard)))
                                        .build(),
                        false,
                        operation)
                .cursors();
    }

    private static BsonDocument named(String operator, BsonArray names) {
        return new BsonDocument("name", new BsonDocument(operator, names));
    }

    private static RawBuilder with(RawDocument command, RawDocument filter, BsonDocument... more) {
        BsonArray both = new BsonArray(List.of(more));
        both.add(filter.toBson());
        return new RawBuilder(command.size() + 256).elements(command).put("filter", (BsonValue)
                new BsonDocument("$and", both));
    }
}
