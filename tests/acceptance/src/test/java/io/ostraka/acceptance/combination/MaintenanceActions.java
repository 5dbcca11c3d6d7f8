package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Action.ALWAYS;
import static io.ostraka.acceptance.combination.Action.EXISTS;
import static io.ostraka.acceptance.combination.Action.REAL;
import static io.ostraka.acceptance.combination.Action.SHARDED;
import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.process.MemberProcess;
import java.time.Duration;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/** The actions that seal, expire, clean up, restart and back up. */
final class MaintenanceActions {
    static final Action RESYNC = new Action(
            "resync a member", 3, "", turn -> turn.cluster().setup().members() > 1, MaintenanceActions::resync);
    static final Action CONFIG_OUTAGE =
            new Action("read without a config primary", 2, "", REAL, MaintenanceActions::readWithoutConfigPrimary);
    static final Action BACK_UP = new Action("back up and restore", 4, "", REAL, Restores::check);

    static final Action COMPACT = new Action("seal and compact", 5, "compact", EXISTS, MaintenanceActions::compact);
    static final Action EXPIRE =
            new Action("expire", 3, "", EXISTS.and(turn -> !turn.collection().isCapped), MaintenanceActions::expire);
    static final Action STEP_DOWN = new Action("step down", 3, "", ALWAYS, MaintenanceActions::stepDown);

    static final List<Action> ALL = List.of(
            COMPACT,
            EXPIRE,
            new Action("await orphan cleanup", 3, "cleanupOrphaned", SHARDED, MaintenanceActions::cleanUpOrphans),
            new Action("rebuild the indexes", 1, "reIndex", EXISTS, MaintenanceActions::reIndex),
            new Action("idle", 3, "", REAL.negate(), MaintenanceActions::idle),
            new Action("restart a member", 4, "", ALWAYS, MaintenanceActions::restartMember),
            new Action("restart a router", 1, "", ALWAYS, MaintenanceActions::restartRouter),
            STEP_DOWN,
            RESYNC,
            CONFIG_OUTAGE,
            BACK_UP);

    private MaintenanceActions() {}

    static void compact(Turn turn) {
        Cluster cluster = turn.cluster();
        for (String shard : cluster.shards()) {
            cluster.attempt(
                    cluster.primary(shard),
                    turn.database(),
                    json("{compact: '%s'}", turn.name()),
                    ErrorCode.NAMESPACE_NOT_FOUND);
        }
    }

    /** Lowers the time to live so that it ends at noon of a day, which no document's time is near. */
    private static void expire(Turn turn) {
        Cluster cluster = turn.cluster();
        CollectionModel collection = turn.collection();
        turn.model().expireDays(1 + turn.random().nextInt(3));
        long cutoff = Documents.dayMillis(turn.model().firstDay()) - Documents.DAY_MILLIS / 2;
        long seconds = (cluster.deployment().clock().wallMillis() - cutoff) / 1_000;
        if (!collection.isTimeSeries()) {
            ShapeActions.createIndex(turn, IndexKind.TTL);
            if (!collection.indexes.contains(IndexKind.TTL)) {
                return;
            }
        }
        String option = collection.isTimeSeries()
                ? "expireAfterSeconds: " + seconds
                : "index: {name: '" + IndexKind.TTL.indexName() + "', expireAfterSeconds: " + seconds + "}";
        if (cluster.attempt(turn.database(), json("{collMod: '%s', %s}", turn.name(), option))) {
            collection.remove(document -> Documents.time(document) < cutoff);
            cluster.await(
                    "expiry",
                    () -> Documents.integer(cluster.query(turn.database(), json("{count: '%s'}", turn.name())), "n")
                            <= collection.size());
        }
    }

    private static void cleanUpOrphans(Turn turn) {
        Cluster cluster = turn.cluster();
        for (String shard : cluster.shards()) {
            cluster.attempt(cluster.primary(shard), "admin", json("{cleanupOrphaned: '%s'}", turn.slot()));
        }
    }

    private static void reIndex(Turn turn) {
        Cluster cluster = turn.cluster();
        cluster.attempt(
                cluster.primary(turn.anyShard()),
                turn.database(),
                json("{reIndex: '%s'}", turn.name()),
                ErrorCode.NAMESPACE_NOT_FOUND);
    }

    private static void resync(Turn turn) {
        Cluster cluster = turn.cluster();
        RealDeployment deployment = (RealDeployment) cluster.deployment();
        String shard = turn.pick(deployment.replicaSets(), name -> !name.equals(Deployment.CONFIG));
        int member = turn.random().nextInt(deployment.members(shard).size());
        cluster.transcript().interrupt("restart member " + member + " of " + shard + " with an empty directory");
        deployment.replace(shard, member);
        rejoin(cluster, shard, member);
    }

    /** A read must be right. It may instead time out if a shard needs the primary to learn what it owns. */
    private static void readWithoutConfigPrimary(Turn turn) {
        Cluster cluster = turn.cluster();
        RealDeployment deployment = (RealDeployment) cluster.deployment();
        cluster.transcript().interrupt("stop the config primary, restart router 0 and read");
        deployment.withoutConfigPrimary(() -> {
            deployment.restartRouter(0);
            cluster.close();
            for (String router : deployment.routers()) {
                turn.model().collections.forEach((slot, collection) -> {
                    try {
                        Documents.assertSame(
                                "Without a config primary, " + slot,
                                cluster.read(
                                        router, slot.database(), json("{find: '%s', maxTimeMS: 3000}", slot.name())),
                                collection.copy());
                    } catch (CommandException error) {
                        if (error.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                            throw error;
                        }
                    }
                });
            }
        });
        rejoin(cluster, Deployment.CONFIG, 0);
    }

    private static void rejoin(Cluster cluster, String replicaSet, int position) {
        cluster.close();
        MemberProcess member = cluster.deployment().members(replicaSet).get(position);
        cluster.configure(member);
        cluster.await(member.address() + " to rejoin", () -> {
            BsonDocument hello = cluster.query(member.address(), "admin", json("{hello: 1}"));
            return BsonBoolean.TRUE.equals(hello.get("isWritablePrimary"))
                    || BsonBoolean.TRUE.equals(hello.get("secondary"));
        });
        cluster.primary(replicaSet);
    }

    private static void idle(Turn turn) {
        Duration pause = Duration.ofSeconds(turn.pick(List.of(3, 10, 70)));
        turn.cluster().transcript().add("wait for " + pause);
        turn.cluster().deployment().clock().pause(pause.toNanos());
    }

    private static void restartMember(Turn turn) {
        Cluster cluster = turn.cluster();
        Deployment deployment = cluster.deployment();
        String replicaSet = turn.pick(deployment.replicaSets());
        restart(
                cluster,
                replicaSet,
                turn.random().nextInt(deployment.members(replicaSet).size()));
    }

    static void restart(Cluster cluster, String replicaSet, int member) {
        cluster.transcript().interrupt("restart member " + member + " of " + replicaSet);
        cluster.deployment().restart(replicaSet, member);
        rejoin(cluster, replicaSet, member);
    }

    private static void restartRouter(Turn turn) {
        int router = turn.random().nextInt(turn.cluster().deployment().routers().size());
        turn.cluster().transcript().interrupt("restart router " + router);
        turn.cluster().deployment().restartRouter(router);
        turn.cluster().close();
    }

    private static void stepDown(Turn turn) {
        String replicaSet = turn.pick(turn.cluster().deployment().replicaSets());
        turn.cluster().transcript().interrupt("step down " + replicaSet);
        turn.cluster().deployment().stepDown(replicaSet);
        turn.cluster().primary(replicaSet);
    }
}
