package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.sun.management.ThreadMXBean;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.server.host.Host;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A router calls the member in its own host on the thread of its client's connection. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LocalCallTest {
    private static final int REQUESTS = 200;

    // A quarter above what the path allocates in checked mode, without the optimizing compiler.
    private static final long MAX_FIND_BYTES = 53_000;
    private static final long MAX_INSERT_BYTES = 66_000;

    private static final Document ENDLESS = new Document("$where", "while (true) {}");

    private HostGroup hosts;
    private Host host;
    private MongoClient client;
    private MongoCollection<Document> things;

    @BeforeAll
    void start(@TempDir Path directory) {
        hosts = new HostGroup(directory, 1);
        host = hosts.start(0, 1);
        hosts.init(0);
        client = MongoClients.create(hosts.uri(0) + "&appName=shop");
        new Admin(client).run("{shardCollection: 'd.things', key: {tenant: 'hashed'}}");
        things = client.getDatabase("d").getCollection("things");
        things.insertOne(new Document("tenant", 0));
    }

    @AfterAll
    void stop() {
        client.close();
        hosts.close();
    }

    @Test
    void aFindAndAnInsertAllocateLittle() {
        List<Document> keys = new ArrayList<>();
        for (int i = 0; i < 2 * REQUESTS; i++) {
            keys.add(new Document("_id", new ObjectId()).append("tenant", i));
        }

        long insert = bytesPerRequest(i -> things.insertOne(keys.get(i)));
        long find = bytesPerRequest(
                i -> assertThat(things.find(keys.get(i)).first()).isEqualTo(keys.get(i)));

        assertThat(insert).isBetween(1_000L, MAX_INSERT_BYTES);
        assertThat(find).isBetween(1_000L, MAX_FIND_BYTES);
    }

    /** Measures the second half of the requests, so that classes have been loaded. */
    private static long bytesPerRequest(IntConsumer request) {
        long before = 0;
        for (int i = 0; i < 2 * REQUESTS; i++) {
            before = i == REQUESTS ? allocatedByConnections() : before;
            request.accept(i);
        }
        return (allocatedByConnections() - before) / REQUESTS;
    }

    private static long allocatedByConnections() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long bytes = 0;
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().matches("conn\\d+")) {
                bytes += Math.max(0, threads.getThreadAllocatedBytes(thread.threadId()));
            }
        }
        return bytes;
    }

    @Test
    void aKillOnTheRouterEndsTheMembersWork() {
        CompletableFuture<?> query = startEndlessQuery();
        Operation onMember = awaitOnMember();
        assertThat(onMember.client().remote()).isEqualTo("local");
        assertThat(onMember.client().appName()).contains("shop");
        assertThat(onMember.client().userName()).isEqualTo("root@admin");

        new Admin(client).run(new Document("killOp", 1).append("op", onRouter().id()));

        assertInterrupted(query);
        assertThat(onMember()).isEmpty();
    }

    @Test
    void aKillOnTheMemberEndsTheRoutersWork() {
        CompletableFuture<?> query = startEndlessQuery();

        awaitOnMember().kill(ErrorCode.INTERRUPTED.because("operation was interrupted"));

        assertInterrupted(query);
        assertThat(things.countDocuments(new Document("tenant", 0))).isPositive();
    }

    @Test
    void aRequestWithADeadlineRunsOnAnotherThread() {
        CompletableFuture<?> query = CompletableFuture.runAsync(
                () -> things.find(ENDLESS).maxTime(1, TimeUnit.HOURS).first(), Thread::startVirtualThread);
        Operation onMember = awaitOnMember();
        assertThat(onMember.client().remote()).isNotEqualTo("local");
        onMember.kill(ErrorCode.INTERRUPTED.because("operation was interrupted"));
        assertInterrupted(query);

        assertThatThrownBy(() ->
                        things.find(ENDLESS).maxTime(50, TimeUnit.MILLISECONDS).first())
                .isInstanceOf(MongoExecutionTimeoutException.class);
        Awaiting.await(() -> onMember().isEmpty());
    }

    @Test
    void theRouterAndTheMemberChargeSeparateAccounts() {
        CompletableFuture<?> query = startEndlessQuery();
        Operation onMember = awaitOnMember();

        assertThat(onMember.memory()).isNotSameAs(onRouter().memory());
        assertThat(onMember.memory().isCharged()).isTrue();

        onMember.kill(ErrorCode.INTERRUPTED.because("operation was interrupted"));
        assertInterrupted(query);
        assertThat(onMember.memory().isCharged()).isFalse();
    }

    private CompletableFuture<?> startEndlessQuery() {
        return CompletableFuture.runAsync(() -> things.find(ENDLESS).first(), Thread::startVirtualThread);
    }

    private static void assertInterrupted(CompletableFuture<?> query) {
        assertThatThrownBy(query::join)
                .cause()
                .isInstanceOfSatisfying(
                        MongoException.class,
                        error -> assertThat(error.getCode()).isEqualTo(ErrorCode.INTERRUPTED.number()));
    }

    private Operation awaitOnMember() {
        Awaiting.await(() -> onMember().isPresent());
        return onMember().orElseThrow();
    }

    private Optional<Operation> onMember() {
        return endless(host.memberOf("shard0").orElseThrow().monitored());
    }

    private Operation onRouter() {
        return endless(host.monitored().getFirst()).orElseThrow();
    }

    private static Optional<Operation> endless(MonitoredProcess process) {
        return process.dispatcher().operations().all().stream()
                .filter(operation -> operation.command().equals("find")
                        && operation.request().toString().contains("$where"))
                .findFirst();
    }
}
