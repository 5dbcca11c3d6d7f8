package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RouterProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kills a shard or the config server before each durable step of a migration whose range arrives as table files. */
class MigrationCrashTest {
    private static final List<Document> DOCUMENTS = IntStream.range(0, 1_500)
            .mapToObj(id -> new Document("_id", id).append("k", id % 7).append("padding", "x".repeat(4_000)))
            .toList();

    @TempDir
    Path root;

    @Tag("long")
    @ParameterizedTest
    @CsvSource({"other, victim", "victim, other"})
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void everyDocumentSurvivesOnce(String donor, String recipient) throws Exception {
        try (ClusterByHand cluster = new ClusterByHand(root, 1);
                MongoClient client = cluster.client();
                Mongod victim = new Mongod(
                        root.resolve("victim"),
                        "--shardsvr",
                        "--replSet",
                        "victim",
                        "--setParameter",
                        "orphanCleanupDelaySecs=0")) {
            cluster.shard("other", 1);
            new Admin(victim.startWithDebugger().client())
                    .run(format(
                            "{replSetInitiate: {_id: 'victim', members: [{_id: 0, host: '%s'}]}}", victim.address()));
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "victim/" + victim.address()));
            admin.run("{balancerStop: 1}");
            admin.run(new Document("enableSharding", "d").append("primaryShard", donor));

            Set<String> covered = ConcurrentHashMap.newKeySet();
            String wanted = System.getProperty("crash.step", ".*");
            for (int round = 0; round == covered.size(); round++) {
                admin.run(format(
                        "{shardCollection: 'd.c', key: {k: 1}, layout: '%s'}",
                        round % 2 == 0 ? "shardKey" : "insertion"));
                migrate(admin, victim, recipient, step -> step.matches(wanted) && covered.add(step));
            }
            assertThat(covered)
                    .anyMatch(step -> step.contains(recipient.equals("victim") ? "TableIngestion" : "Engine.write"));
        }
    }

    @Tag("long")
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void theConfigServerResumesAfterEachOfItsWrites() throws Exception {
        try (ClusterByHand shards = new ClusterByHand(root, 1);
                Mongod victim = new Mongod(root.resolve("victim"), "--configsvr", "--replSet", "victim")) {
            new Admin(victim.startWithDebugger().client())
                    .run(format(
                            "{replSetInitiate: {_id: 'victim', members: [{_id: 0, host: '%s'}]}}", victim.address()));
            try (RouterProcess router =
                            RouterProcess.start(InProcess.settings(0, Optional.empty()), "victim/" + victim.address());
                    MongoClient client = MongoClients.create("mongodb://" + router.address())) {
                Admin admin = new Admin(client);
                for (String name : List.of("donor", "recipient")) {
                    admin.run(new Document(
                            "addShard",
                            name + "/"
                                    + shards.set(MemberProcess.Kind.SHARD, name, 1)
                                            .getFirst()));
                }
                admin.run("{balancerStop: 1}");
                admin.run("{enableSharding: 'd', primaryShard: 'donor'}");
                AtomicInteger writesLeft = new AtomicInteger();
                int round = 0;
                while (writesLeft.get() <= 0) {
                    writesLeft.set(++round);
                    admin.run("{shardCollection: 'd.c', key: {k: 1}}");
                    migrate(
                            admin,
                            victim,
                            "recipient",
                            step -> step.contains("Engine.write") && writesLeft.decrementAndGet() == 0);
                }
                assertThat(round).isGreaterThan(3);
            }
        }
    }

    private static void migrate(Admin admin, Mongod victim, String recipient, Predicate<String> crashesAt)
            throws Exception {
        MongoDatabase database = admin.client().getDatabase("d");
        database.getCollection("c").insertMany(DOCUMENTS);
        String move = format(
                "{moveRange: 'd.c', min: {k: MinKey}, max: {k: MaxKey}, toShard: '%s', waitForDelete: true}",
                recipient);
        CompletableFuture<?> moved;
        CrashInjector injector = new CrashInjector(victim, crashesAt);
        try (injector) {
            moved = CompletableFuture.supplyAsync(() -> admin.run(move), Thread::startVirtualThread);
            Awaiting.await(() -> moved.isDone() || injector.crashedAt().isPresent());
        }
        if (injector.crashedAt().isPresent()) {
            System.out.println("Recovering from " + injector.crashedAt().get());
            victim.kill();
            victim.startWithDebugger();
        }
        Awaiting.await(() -> moved.isDone() && admin.config("movePlans").countDocuments() == 0);
        if (moved.isCompletedExceptionally()) {
            admin.run(move);
        }
        assertThat(admin.owners("d.c")).containsExactly(recipient);
        assertThat(database.getCollection("c")
                        .find()
                        .sort(new Document("_id", 1))
                        .into(new ArrayList<>()))
                .isEqualTo(DOCUMENTS);
        assertThat(database.runCommand(new Document("validate", "c"))).containsEntry("valid", true);
        database.getCollection("c").drop();
    }
}
