package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.acceptance.transport.TestAuthority;
import io.ostraka.server.cli.Main;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.sharding.hosts.HostRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Opens the console in headless Chromium, and writes light and dark screenshots to {@code target/screenshots}. */
@Tag("long")
class BrowserTest {
    @BeforeAll
    static void findChromium() {
        Clients.assumePresent();
        assumeTrue(
                Clients.node("require('./browser/chromium.cjs').locate()").exitCode() == 0,
                "Chromium is not installed");
    }

    /** Takes a screenshot name, an address, and texts to wait for. The prefixes are "click:", "drag:" and "absent:". */
    private static void visit(String... arguments) {
        run("visit", arguments);
    }

    private static void run(String script, String... arguments) {
        Clients.Ran ran = Clients.node("require('./browser/" + script + ".cjs')", arguments);
        assertThat(ran.exitCode()).as(ran.output()).isZero();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void everyPageShowsAFrozenAndAStoppedRouter(@TempDir Path data) {
        int httpPort = ChildProcess.freePorts(5);
        List<String> arguments = new ArrayList<>(List.of(String.valueOf(httpPort + 1), String.valueOf(httpPort)));
        arguments.addAll(ChildProcess.command(
                ChildProcess.classPath(), Main.class.getName(), "cluster", "--shards", "2", "--data", data.toString()));
        run("outage", arguments.toArray(String[]::new));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void threeHostsWithAccessControlAndTlsFailOneAfterAnother(@TempDir Path data) throws Exception {
        TestAuthority authority = new TestAuthority(data);
        List<String> arguments = new ArrayList<>(List.of(
                data.toString(),
                String.valueOf(ChildProcess.freePorts(3 * (HostRow.MAX_MEMBERS + 2))),
                authority.file().toString(),
                authority.issue(TestAuthority.MEMBER).file().toString()));
        arguments.addAll(ChildProcess.command(ChildProcess.classPath(), Main.class.getName()));
        run("hosts", arguments.toArray(String[]::new));
    }

    @Test
    void controlsWorkWhileTheDataChanges() throws IOException {
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2))) {
            console.admin.run("{balancerStop: 1}");
            console.shard("c", "k").insertMany(documents(200, i -> i));
            run("controls", console.http.url(), console.cluster.connectionString(0));
        }
    }

    @Test
    void demoShowsTheBadKey() {
        try (ChildProcess demo =
                ChildProcess.start(line -> line.startsWith("Web console"), "demo", "--port", "0", "--http-port", "0")) {
            String url = demo.readyLine().replaceFirst(".* ", "");

            visit("tenant", url, "click:demo.accounts", "Balancer decisions", "pays off in");
            visit(
                    "demo",
                    url,
                    "are monotonic",
                    "1 problem",
                    "Point at a cell",
                    "ranks {\"deviceId",
                    "left for writes",
                    "cores in use");
            visit(
                    "shape",
                    url,
                    "click:Queries",
                    "Costliest query shapes",
                    "click:find {deviceId: ?} sort {createdAt: -1}",
                    "Mean latency",
                    "This shape is broadcast");
            visit("operations", url, "click:Operations", "Operations on routers");
            visit("zoom", url, "click:demo.events_by_time", "drag to zoom", "drag:Heat map of writes", "Zoom out");
            visit(
                    "report",
                    url,
                    "click:demo.events_by_time",
                    "Hottest chunks",
                    "click:Compare shard keys",
                    "The best key is {deviceId");
            assertThat(demo.stop()).isZero();
        }
    }

    @Test
    void incidentsShowTheirCausesAsText() throws IOException {
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2));
                Incidents incidents = new Incidents(console.cluster.connectionString(0))) {
            MongoCollection<Document> accounts = incidents.connect("web").getCollection("accounts");
            accounts.insertMany(IntStream.range(0, 5_000)
                    .mapToObj(i -> new Document("_id", i).append("n", i))
                    .toList());
            incidents.forgetTransaction("accounts");
            var _ = incidents.start(() -> accounts.deleteOne(new Document("_id", 1)));
            incidents.repeat(1, () -> accounts.find(new Document("n", -1)).first());
            String url = console.http.url();

            visit(
                    "incident",
                    url,
                    "An open transaction blocks writes",
                    "<b>",
                    "killSessions",
                    "lack the index",
                    "To revert it:",
                    "dropIndex");
            visit(
                    "blocked",
                    url,
                    "click:Operations",
                    "Blocked by the transaction of <b>",
                    "inactive transaction",
                    "Waiting for shard0");
            visit("advice", url, "click:Queries", "lack the index", "keys and documents", "createIndex");
            visit("concerned", url + "#ns=d.accounts", "An open transaction blocks writes");
            console.shard("unrelated", "k");
            visit(
                    "unrelated",
                    url + "#ns=d.unrelated",
                    "Chunk map",
                    "Checked at",
                    "absent:blocks writes",
                    "absent:lack the index");
        }
    }

    @Test
    void theTenantsPageShowsTheTenantOfAnOverload() throws IOException {
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(1));
                Incidents incidents = new Incidents(console.cluster.connectionString(0))) {
            console.admin.run("{configureTenants: 'd', field: 'k'}");
            MongoCollection<Document> events = incidents.connect("web").getCollection("events");
            events.insertMany(documents(500, i -> i == 0 ? "quiet" : "<b>busy"));
            incidents.repeat(
                    4 * Runtime.getRuntime().availableProcessors() + 4,
                    () -> events.find(Incidents.costlyFilter().append("k", "<b>busy"))
                            .first());
            console.awaitProblem("overload", "", () -> {});

            visit(
                    "overloading-tenant",
                    console.http.url() + "#page=tenants",
                    "overloads the cores",
                    "of the time",
                    "To reject it for this tenant only");
        }
    }

    @Test
    void emptyClusterMarkupInNamesAndAShardDown() throws IOException {
        try (ConsoleCluster console = new ConsoleCluster(
                ClusterSettings.DEFAULT.withShards(3).withChunkMegabytes(1).withAuthentication("secret"))) {
            String url = console.http.url().replace("//", "//root:secret@");
            visit("empty", url, "Healthy", "No collection is sharded yet");
            console.admin.run("{balancerStop: 1}");
            var collection = console.shard("<b>a&b#%</b>", "k");
            collection.insertMany(documents(200, i -> i));
            console.addZoneAndJumbo(collection, "<i>EU</i>", "<u>key</u>");
            visit("jumbo", url, "click:d.<b>a&b#%</b>", "Chunk map", "<i>EU</i>", "1 jumbo chunk", "<u>key</u>");
            visit("copy", url, "click:Pause", "click:Copy", "Copied", "click:Resume");
            console.admin.run("{shardCollection: 'd.orders', key: {k: 'hashed'}, globalUniqueIndexes: true}");
            console.admin.run("{shardCollection: 'd.<u>lines</u>', key: {k: 'hashed'}, colocateWith: 'd.orders'}");
            console.client
                    .getDatabase("d")
                    .runCommand(Document.parse(
                            "{createIndexes: 'orders', indexes: [{key: {n: 1}, name: '<i>n</i>', unique: true}]}"));
            visit(
                    "features",
                    url,
                    "click:Collections",
                    "global <i>n</i>",
                    "click:d.orders",
                    "Global indexes",
                    "leader",
                    "d.<u>lines</u>");
            String router = console.overview("routers").getFirst().getString("host");
            visit(
                    "member",
                    url,
                    "click:Members",
                    "Config servers",
                    "Snapshot history",
                    "click:" + router,
                    "Uptime",
                    "Java heap",
                    "Running operations");
            console.admin.run("{removeShard: 'shard1'}");
            console.cluster.faults().stop("shard1");
            visit("down", url, "shard1 has no primary", "4 of 5 processes up", "Data movement");
            visit("down-collection", url, "click:d.<b>a&b#%</b>", "· unreachable", "Load figures omit");
            visit("down-operations", url + "#page=operations", "shard1 has no primary. No answer from");
            visit("down-members", url, "click:Members", "CPU and memory omit");
            visit("missing", url + "#ns=d.none", "does not exist", "absent:not sharded");
        }
    }

    @Test
    void fiftyThousandChunks() throws IOException {
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(7))) {
            console.admin.run("{balancerStop: 1}");
            console.admin.run("{shardCollection: 'd.c', key: {k: 'hashed'}, numInitialChunks: 50000}");
            console.client.getDatabase("d").getCollection("c").insertMany(documents(20_000, i -> i));
            visit("chunks", console.http.url() + "#ns=d.c", "50,000 chunks", "Hottest chunks");
        }
    }
}
