package io.ostraka.sharding.config.shards;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * User commands for shards and databases.
 *
 * <pre>
 * { listShards: 1, filter: { draining: b }? }     →  { shards: [row of config.shards ...] }
 * { getShardMap: 1 }                              →  { map: {shard: connection string}, hosts, connStrings }
 * { enableSharding: "db", primaryShard: shard? }  →  { }
 * </pre>
 */
public final class ShardCommands {
    private final ConfigServices services;
    private final Supplier<String> configConnectionString;

    public ShardCommands(ConfigServices services, Supplier<String> configConnectionString) {
        this.services = services;
        this.configConnectionString = configConnectionString;
    }

    private record EnableRequest(String database, Optional<ShardId> primary) {}

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.LIST_SHARDS
                        .forwarded()
                        .withParser(ShardCommands::draining)
                        .handle(this::list),
                ShardingSpecs.GET_SHARD_MAP.forwarded().withParser(_ -> 1).handle(this::map),
                ShardingSpecs.ENABLE_SHARDING
                        .forwarded()
                        .withParser(fields -> new EnableRequest(
                                fields.ownString(),
                                fields.string("primaryShard").map(ShardId::new)))
                        .handle(this::enable));
    }

    private static Optional<Boolean> draining(Fields fields) {
        return fields.document("filter").map(filter -> {
            Fields wanted = fields.nested("filter", filter);
            boolean is = wanted.bool("draining", false);
            wanted.refuseUnknown();
            return is;
        });
    }

    private BsonDocument list(Optional<Boolean> draining, Operation operation) {
        BsonArray rows = new BsonArray();
        services.catalog().shards().stream()
                .filter(shard -> draining.isEmpty() || draining.get() == shard.draining())
                .map(ShardRow::document)
                .forEach(rows::add);
        return new BsonDocument("shards", rows);
    }

    private BsonDocument map(int one, Operation operation) {
        BsonDocument map = new BsonDocument();
        BsonDocument hosts = new BsonDocument();
        BsonDocument strings = new BsonDocument();
        for (ShardRow row : services.catalog().shards()) {
            BsonString id = new BsonString(row.id().name());
            map.put(row.id().name(), new BsonString(row.connectionString()));
            row.hosts().forEach(host -> hosts.put(host, id));
            strings.put(row.connectionString(), id);
        }
        BsonString config = new BsonString(ShardId.CONFIG.name());
        map.put(ShardId.CONFIG.name(), new BsonString(configConnectionString.get()));
        strings.put(configConnectionString.get(), config);
        return new BsonDocument("map", map).append("hosts", hosts).append("connStrings", strings);
    }

    private BsonDocument enable(EnableRequest request, Operation operation) {
        switch (request.database) {
            case "config" -> {
                // The config database is there and sharded by nature: MongoDB answers ok and does nothing.
            }
            case "admin", "local" -> throw INVALID_OPTIONS.because("Database '%s' cannot be sharded", request.database);
            default -> {
                Optional<ShardId> primary = request.primary.map(services.catalog()::resolve);

                DatabaseRow ignored = services.createDatabase(request.database, primary, operation);
            }
        }
        return new BsonDocument();
    }
}
