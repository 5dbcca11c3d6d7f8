package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.TestSize;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Simulates an hour of a service with 200 tenants of unequal size, which zones divide 30 to 70. Each zone has two shards. Tenants
 * leave, and a backfill passes through all of them. The overview must never report a problem.
 */
@Tag("long")
@Timeout(900)
class OrdinaryTenantsTest {
    private static final int TENANTS = 200;
    private static final int USERS = 50;
    private static final int SECONDS = 3_600;
    private static final int ORDERS_PER_SECOND = 8;
    private static final int BACKFILL_SECOND = 1_000;

    private final long seed = TestSize.seed(1);
    private final Random random = new Random(seed);
    private World world;
    private List<Client> clients;
    private int orders;

    @Test
    void anHourOfWorkRaisesNoProblem() {
        World.run(seed, 4, 0, (started, _) -> {
            world = started;
            clients = List.of(world.clientOfRouter(0), world.clientOfRouter(1));
            create();
            for (int second = 0; second < SECONDS; second++) {
                work(second);
                if (second % 5 == 0) {
                    assertThat(run("admin", "{clusterOverview: 1}").getArray("problems"))
                            .as("the problems in second %d of seed %d", second, seed)
                            .isEmpty();
                }
            }
            assertThat(run("admin", "{tenantStats: 'saas'}").getArray("tenants"))
                    .isNotEmpty();
        });
    }

    private void create() {
        Client admin = clients.getFirst();
        admin.admin("{enableSharding: 'saas', primaryShard: 'shard0'}");
        admin.admin("{configureTenants: 'saas', field: 'tenant'}");
        for (int shard = 0; shard < 4; shard++) {
            admin.admin(json("{addShardToZone: 'shard%d', zone: '%s'}", shard, shard < 2 ? "US" : "EU"));
        }
        for (String name : List.of("saas.users", "saas.orders")) {
            admin.admin(json("{shardCollection: '%s', key: {region: 1, tenant: 1, n: 1}}", name));
            for (int shard = 0; shard < 4; shard++) {
                String min = json("{region: '%s', tenant: 't%d00', n: MinKey}", shard < 2 ? "US" : "EU", shard % 2);
                admin.admin(json("{split: '%s', middle: %s}", name, min));
            }
            for (int shard = 0; shard < 4; shard++) {
                String key = json("{region: '%s', tenant: 't%d00', n: 0}", shard < 2 ? "US" : "EU", shard % 2);
                admin.admin(json("{moveChunk: '%s', find: %s, to: 'shard%d'}", name, key, shard));
            }
            for (List<String> range : List.of(List.of("EU", "US"), List.of("US", "UT"))) {
                admin.admin(json(
                        "{updateZoneKeyRange: '%s', zone: '%2$s', min: {region: '%2$s', tenant: 't000'}, max: {region: '%3$s', tenant: 't000'}}",
                        name, range.getFirst(), range.getLast()));
            }
        }
        IntStream.range(0, TENANTS).forEach(this::signUp);
        world.clock().pause(Duration.ofMinutes(2).toNanos());
    }

    private void signUp(int tenant) {
        String users = IntStream.range(0, USERS)
                .mapToObj(user -> json("{%s, n: %d}", keyOf(tenant), user))
                .collect(Collectors.joining(","));
        write(json("{insert: 'users', documents: [%s]}", users));
    }

    private void work(int second) {
        for (int i = 0; i < ORDERS_PER_SECOND; i++) {
            String tenant = keyOf(drawTenant());
            var _ = run("saas", json("{find: 'users', filter: {%s, n: %d}}", tenant, random.nextInt(USERS)));
            write(json("{insert: 'orders', documents: [{%s, n: %d}]}", tenant, orders++));
            var _ = run("saas", json("{find: 'orders', filter: {%s}, sort: {n: -1}, limit: 5}", tenant));
            world.clock().pause(Duration.ofSeconds(1).toNanos() / ORDERS_PER_SECOND);
        }
        if (second % 300 == 150) {
            int tenant = random.nextInt(TENANTS);
            for (String name : List.of("users", "orders")) {
                var _ = run("saas", json("{delete: '%s', deletes: [{q: {%s}, limit: 0}]}", name, keyOf(tenant)));
            }
            signUp(tenant);
        }
        if (second >= BACKFILL_SECOND && second < BACKFILL_SECOND + TENANTS) {
            var _ = run(
                    "saas",
                    json(
                            "{update: 'users', updates: [{q: {%s}, u: {$set: {plan: 'basic'}}, multi: true}]}",
                            keyOf(second - BACKFILL_SECOND)));
        }
    }

    /** The busiest tenant sends 7% of the requests. */
    private int drawTenant() {
        int rank = (int) (TENANTS * Math.pow(random.nextDouble(), 2));
        return rank * 67 % TENANTS;
    }

    private static String keyOf(int tenant) {
        return json("region: '%s', tenant: 't%03d'", tenant % 10 < 3 ? "EU" : "US", tenant);
    }

    private BsonDocument run(String database, String command) {
        return clients.get(random.nextInt(clients.size())).untilKnown(database, BsonDocument.parse(command));
    }

    private void write(String command) {
        assertThat(clients.get(random.nextInt(clients.size())).write("saas", BsonDocument.parse(command)))
                .doesNotContainKey("writeErrors");
    }
}
