package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Action.ALWAYS;
import static io.ostraka.acceptance.combination.Action.SHARDED;
import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The actions that split, merge and move chunks, by hand or through the balancer. */
final class ChunkActions {
    private static final Predicate<Turn> BLOCKED = turn -> turn.collection().blocksMigrations;

    private static final String ZONE = "zone";

    static final Action MOVE = new Action("move a chunk", 10, "moveChunk moveRange", SHARDED, ChunkActions::move);

    static final List<Action> ALL = List.of(
            new Action("split", 5, "split", SHARDED, ChunkActions::split),
            new Action("merge", 2, "mergeChunks mergeAllChunksOnShard", SHARDED, ChunkActions::merge),
            MOVE,
            new Action("clear a jumbo flag", 1, "clearJumboFlag", SHARDED, ChunkActions::clearJumboFlag),
            new Action(
                    "block migrations",
                    1,
                    "setAllowMigrations",
                    SHARDED.and(BLOCKED.negate()),
                    ChunkActions::toggleMigrations),
            new Action("allow migrations", 4, "", SHARDED.and(BLOCKED), ChunkActions::toggleMigrations),
            new Action("defragment", 1, "configureCollectionBalancing", SHARDED, ChunkActions::defragment),
            new Action("merge automatically", 2, "", SHARDED, ChunkActions::mergeAutomatically),
            new Action(
                    "balance a zone",
                    2,
                    "addShardToZone removeShardFromZone updateZoneKeyRange",
                    SHARDED,
                    ChunkActions::balanceZone),
            new Action(
                    "move a tenant", 2, "configureTenants moveTenant releaseTenant", SHARDED, ChunkActions::moveTenant),
            new Action("balance", 3, "balancerStart balancerStop", ALWAYS, ChunkActions::balance));

    private ChunkActions() {}

    private static BsonDocument anyChunk(Turn turn) {
        return turn.pick(turn.cluster().chunks(turn.slot()));
    }

    private static BsonDocument onChunk(Turn turn, String command, BsonDocument chunk) {
        return json("{%s: '%s', bounds: [%s, %s]}", command, turn.slot(), chunk.get("min"), chunk.get("max"));
    }

    private static void split(Turn turn) {
        for (int i = turn.random().nextInt(3); i >= 0; i--) {
            turn.cluster().attempt("admin", onChunk(turn, "split", anyChunk(turn)), ErrorCode.CANNOT_SPLIT);
        }
    }

    private static void merge(Turn turn) {
        if (turn.random().nextBoolean()) {
            split(turn);
        }
        List<BsonDocument> chunks = turn.cluster().chunks(turn.slot());
        int first = turn.random().nextInt(chunks.size());
        BsonDocument chunk = chunks.get(first);
        if (first + 1 < chunks.size() && chunks.get(first + 1).get("shard").equals(chunk.get("shard"))) {
            turn.cluster()
                    .attempt(
                            "admin",
                            onChunk(
                                    turn,
                                    "mergeChunks",
                                    chunk.append("max", chunks.get(first + 1).get("max"))));
        } else {
            turn.cluster()
                    .attempt(
                            "admin", json("{mergeAllChunksOnShard: '%s', shard: %s}", turn.slot(), chunk.get("shard")));
        }
    }

    private static void move(Turn turn) {
        BsonDocument chunk = anyChunk(turn);
        boolean waits = turn.random().nextInt(3) == 0;
        BsonDocument command = turn.random().nextBoolean()
                ? json(
                        "{moveRange: '%s', min: %s, toShard: '%s', waitForDelete: %b, forceJumbo: true}",
                        turn.slot(), chunk.get("min"), turn.anyShard(), waits)
                : onChunk(turn, "moveChunk", chunk)
                        .append("to", new BsonString(turn.anyShard()))
                        .append("_waitForDelete", BsonBoolean.valueOf(waits))
                        .append("forceJumbo", BsonBoolean.TRUE);
        ErrorCode[] refusals = turn.collection().blocksMigrations
                ? new ErrorCode[] {ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS}
                : new ErrorCode[0];
        turn.underLoad(() -> turn.cluster().attempt("admin", command, refusals));
    }

    private static void clearJumboFlag(Turn turn) {
        turn.cluster().attempt("admin", onChunk(turn, "clearJumboFlag", anyChunk(turn)));
    }

    static void toggleMigrations(Turn turn) {
        boolean allows = turn.collection().blocksMigrations;
        if (turn.cluster()
                .attempt("admin", json("{setAllowMigrations: '%s', allowMigrations: %b}", turn.slot(), allows))) {
            turn.collection().blocksMigrations = !allows;
        }
    }

    static void setChunkSize(Cluster cluster, int megabytes) {
        cluster.write(
                "config",
                json(
                        "{update: 'settings', updates: [{q: {_id: 'chunksize'}, u: {$set: {value: %d}}, upsert: true}]}",
                        megabytes));
    }

    private static void defragment(Turn turn) {
        turn.cluster()
                .attempt(
                        "admin", json("{configureCollectionBalancing: '%s', defragmentCollection: true}", turn.slot()));
        balance(turn);
    }

    /** Lets the balancer merge small chunks and, under a TTL index, the empty ones that precede the data. */
    private static void mergeAutomatically(Turn turn) {
        Cluster cluster = turn.cluster();
        if (!turn.collection().isTimeSeries()) {
            ShapeActions.createIndex(turn, IndexKind.TTL);
        }
        String interval = "{setParameter: 1, autoMergerIntervalSecs: %d}";
        String config = cluster.primary(Deployment.CONFIG);
        cluster.query(config, "admin", json(interval, 0));
        LongSupplier rounds =
                () -> Documents.integer(cluster.query("admin", json("{balancerStatus: 1}")), "numBalancerRounds");
        turn.underLoad(() -> withBalancer(cluster, () -> {
            long first = rounds.getAsLong();
            cluster.await("three balancer rounds", () -> Math.abs(rounds.getAsLong() - first) >= 3);
        }));
        cluster.query(config, "admin", json(interval, 3_600));
    }

    /** Lets the balancer move a chunk into a zone, and removes the zone again. */
    private static void balanceZone(Turn turn) {
        Cluster cluster = turn.cluster();
        BsonDocument chunk = anyChunk(turn);
        String shard = turn.anyShard();
        String range = "{updateZoneKeyRange: '%s', min: %s, max: %s, zone: %s}";
        cluster.admin(json("{addShardToZone: '%s', zone: '%s'}", shard, ZONE));
        if (cluster.attempt("admin", json(range, turn.slot(), chunk.get("min"), chunk.get("max"), "'" + ZONE + "'"))) {
            balance(turn);
            cluster.admin(json(range, turn.slot(), chunk.get("min"), chunk.get("max"), "null"));
        }
        cluster.admin(json("{removeShardFromZone: '%s', zone: '%s'}", shard, ZONE));
    }

    /** Takes a field of the shard key for the tenant, moves one of its values to a zone or a shard, and releases it again. */
    private static void moveTenant(Turn turn) {
        Cluster cluster = turn.cluster();
        List<String> key = List.copyOf(turn.collection().shardKey.orElseThrow().keySet());
        String field = turn.pick(key);
        BsonValue tenant = turn.collection()
                .sample(turn.random())
                .map(document -> document.get(field))
                .filter(value -> value.isNumber() || value.isString())
                .orElse(new BsonInt32(1));
        if (!cluster.attempt("admin", json("{configureTenants: '%s', field: '%s'}", turn.database(), field))) {
            return;
        }
        BsonArray others = new BsonArray(Slot.ALL.stream()
                .filter(slot -> !slot.equals(turn.slot())
                        && turn.on(slot).database().equals(turn.database())
                        && turn.on(slot).exists())
                .map(slot -> new BsonString(turn.on(slot).name()))
                .toList());
        String shard = turn.anyShard();
        BsonDocument move = turn.random().nextBoolean()
                ? json("{moveTenant: '%s', toZone: '%s'}", turn.database(), ZONE)
                : json("{moveTenant: '%s', toShard: '%s'}", turn.database(), shard);
        cluster.admin(json("{addShardToZone: '%s', zone: '%s'}", shard, ZONE));
        if (cluster.attempt("admin", move.append("tenant", tenant).append("skip", others))) {
            if (field.equals(key.getFirst())) {
                balance(turn);
            } else {
                // Random writes would give the tenant new prefixes.
                assertNewPrefixRejected(turn, key.getFirst(), field, tenant);
                var _ = balancing(turn).getAsBoolean();
            }
            cluster.admin(json("{releaseTenant: '%s'}", turn.database()).append("tenant", tenant));
        }
        cluster.admin(json("{removeShardFromZone: '%s', zone: '%s'}", shard, ZONE));
    }

    private static void assertNewPrefixRejected(Turn turn, String first, String field, BsonValue tenant) {
        BsonDocument sample = turn.collection().sample(turn.random()).orElse(null);
        if (sample != null && sample.containsKey(first) && sample.containsKey(field)) {
            BsonDocument document = sample.clone()
                    .append("_id", new BsonString("no range"))
                    .append(field, tenant)
                    .append(first, new BsonString("no range"));
            BsonDocument insert = json("{insert: '%s', bypassDocumentValidation: true}", turn.name())
                    .append("documents", new BsonArray(List.of(document)));
            assertThat(turn.cluster().attempt(turn.database(), insert, ErrorCode.DUPLICATE_KEY))
                    .as("whether a moved tenant's document outside its ranges is accepted")
                    .isFalse();
        }
    }

    /** Runs the balancer until it has nothing to do. It is off otherwise, so that members can be compared at rest. */
    private static void balance(Turn turn) {
        turn.underLoad(balancing(turn));
    }

    private static BooleanSupplier balancing(Turn turn) {
        Cluster cluster = turn.cluster();
        List<Slot> balanced = turn.model().allowsMigrations() ? sharded(turn.model()) : List.of();
        return () -> withBalancer(cluster, () -> balanced.forEach(slot -> awaitCompliance(cluster, slot)));
    }

    static List<Slot> sharded(Model model) {
        return Slot.ALL.stream()
                .filter(slot -> Optional.ofNullable(model.collections.get(slot))
                        .filter(CollectionModel::isSharded)
                        .isPresent())
                .toList();
    }

    static boolean withBalancer(Cluster cluster, Runnable work) {
        cluster.admin(json("{balancerStart: 1}"));
        work.run();
        return cluster.admin(json("{balancerStop: 1}")).containsKey("ok");
    }

    private static void awaitCompliance(Cluster cluster, Slot slot) {
        cluster.eventually(() -> FinalState.assertCompliant(cluster, slot));
    }
}
