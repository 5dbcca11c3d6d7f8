package io.ostraka.server.cli;

import io.ostraka.command.dispatch.LocalConnection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** The demo's hot tenant: one of twenty receives all updates, until the balancer has spread its accounts. */
@NullMarked
final class DemoTenants {
    private static final int TENANTS = 20;
    private static final int ACCOUNTS = 200;
    private static final int HOT_TENANT = 3;
    private static final int UPDATES_PER_ROUND = 40;
    private static final int LOAD_WINDOW_SECONDS = 24;

    private final LocalConnection connection;
    private final SplittableRandom random = new SplittableRandom(2);

    DemoTenants(LocalConnection connection) {
        this.connection = connection;
        var _ = connection.run(
                "config",
                new Document("update", "settings")
                        .append(
                                "updates",
                                List.of(new Document("q", new Document("_id", "balanceByLoad"))
                                        .append(
                                                "u",
                                                new Document(
                                                        "$set", new Document("windowSeconds", LOAD_WINDOW_SECONDS))))));
        var _ = connection.run("admin", new Document("shardCollection", "demo.accounts").append("key", key(1, 1)));
        var _ = connection.run(
                "demo",
                new Document("insert", "accounts")
                        .append(
                                "documents",
                                IntStream.range(0, TENANTS * ACCOUNTS)
                                        .mapToObj(i ->
                                                key(i / ACCOUNTS, i % ACCOUNTS).append("visits", 0))
                                        .toList()));
    }

    private static Document key(int tenant, int account) {
        return new Document("tenant", tenant).append("account", account);
    }

    void round() {
        var _ = connection.run(
                "demo",
                new Document("update", "accounts")
                        .append("ordered", false)
                        .append(
                                "updates",
                                random.ints(UPDATES_PER_ROUND, 0, ACCOUNTS)
                                        .mapToObj(account -> new Document("q", key(HOT_TENANT, account))
                                                .append("u", new Document("$inc", new Document("visits", 1))))
                                        .toList()));
    }
}
