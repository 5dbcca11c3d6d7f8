package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Action.ALWAYS;
import static io.ostraka.acceptance.combination.Action.EXISTS;
import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.simulation.Deployment;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** The actions that move databases, and add, drain and remove shards. The config servers can be a shard too. */
final class TopologyActions {
    static final Action ADD_SHARD = new Action(
            "add a shard",
            8,
            "addShard transitionFromDedicatedConfigServer",
            turn -> !absent(turn.cluster()).isEmpty(),
            turn -> addShard(turn.cluster(), turn.pick(absent(turn.cluster()))));

    static final List<Action> ALL = List.of(
            new Action("create the database", 1, "enableSharding", ALWAYS, TopologyActions::createDatabase),
            new Action("move the database", 12, "movePrimary", EXISTS, TopologyActions::movePrimary),
            new Action(
                    "remove a shard",
                    4,
                    "removeShard transitionToDedicatedConfigServer",
                    TopologyActions::canDrain,
                    TopologyActions::removeShard),
            new Action(
                    "drain a shard",
                    2,
                    "startShardDraining stopShardDraining commitShardRemoval",
                    TopologyActions::canDrain,
                    TopologyActions::drain),
            ADD_SHARD);

    private TopologyActions() {}

    /** Hosts replace a removed shard with a new one, which {@link Deployment#replicaSets} cannot follow. */
    private static boolean canDrain(Turn turn) {
        return !(turn.cluster().deployment() instanceof HostDeployment)
                && turn.model().allowsMigrations()
                && turn.cluster().shards().stream()
                                .filter(shard -> Residency.holdsData(turn.cluster(), shard))
                                .count()
                        > 1;
    }

    private static void createDatabase(Turn turn) {
        turn.cluster().admin(json("{enableSharding: '%s'}", turn.database()));
    }

    private static void movePrimary(Turn turn) {
        BsonDocument command = json("{movePrimary: '%s', to: '%s'}", turn.database(), turn.anyShard());
        turn.underLoad(() -> turn.cluster().attempt("admin", command));
    }

    private static void removeShard(Turn turn) {
        Cluster cluster = turn.cluster();
        String shard = turn.anyShard();
        BsonDocument command = shard.equals(Deployment.CONFIG)
                ? json("{transitionToDedicatedConfigServer: 1}")
                : json("{removeShard: '%s'}", shard);
        turn.underLoad(() -> ChunkActions.withBalancer(cluster, () -> {
            if (!cluster.admin(command).get("state").equals(new BsonString("completed"))) {
                awaitState(cluster, command, "completed");
            }
        }));
        cluster.transcript().removed(shard);
    }

    private static void drain(Turn turn) {
        Cluster cluster = turn.cluster();
        String shard = turn.anyShard();
        if (shard.equals(Deployment.CONFIG)) {
            return;
        }
        cluster.admin(json("{startShardDraining: '%s'}", shard));
        turn.underLoad(() -> ChunkActions.withBalancer(
                cluster, () -> awaitState(cluster, json("{shardDrainingStatus: '%s'}", shard), "drainingComplete")));
        if (turn.random().nextBoolean()) {
            cluster.admin(json("{stopShardDraining: '%s'}", shard));
        } else {
            cluster.admin(json("{commitShardRemoval: '%s'}", shard));
            cluster.transcript().removed(shard);
        }
    }

    private static void awaitState(Cluster cluster, BsonDocument command, String state) {
        cluster.eventually(
                () -> assertThat(cluster.query("admin", command)).containsEntry("state", new BsonString(state)));
    }

    /** Returns the replica sets that are not shards. */
    static List<String> absent(Cluster cluster) {
        List<String> shards = cluster.shards();
        return cluster.deployment().replicaSets().stream()
                .filter(name -> !shards.contains(name))
                .toList();
    }

    static void addShard(Cluster cluster, String name) {
        cluster.admin(
                name.equals(Deployment.CONFIG)
                        ? json("{transitionFromDedicatedConfigServer: 1}")
                        : json(
                                "{addShard: '%s'}",
                                cluster.deployment().members(name).getFirst().connectionString()));
        Residency.assignZone(cluster, name);
    }
}
