package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A router's reads avoid a distant, silent or stale secondary. Only that member lacks the document that they count. */
@NullMarked
@Tag("long")
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberSelectionTest {
    private ClusterByHand cluster;
    private Server router;

    /** The primary comes first and the lagging secondary last. */
    private final List<Server> members = new ArrayList<>();

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new ClusterByHand(directory, 1);
        cluster.shard("shard0", 3);
        router = new Server("mongodb://" + cluster.router(), "d");
        run(router, "{create: 'c', writeConcern: {w: 3}}");
        for (String host : cluster.members("shard0")) {
            members.add(new Server("mongodb://" + host, "admin"));
        }
        members.sort(Comparator.comparing(member -> member.run("{hello: 1}").getBoolean("secondary")));
        members.stream().skip(1).forEach(member -> run(member, "{replSetFreeze: 600}"));
        run(members.getLast(), "{fsync: 1, lock: true}");
        run(router, "{insert: 'c', documents: [{}]}");
    }

    @AfterEach
    void stop() throws IOException {
        members.getLast().run("{fsyncUnlock: 1}");
        for (Server member : members) {
            member.close();
        }
        router.close();
        cluster.close();
    }

    @Test
    void readsAvoidAMemberOutsideTheLatencyWindow() {
        delay(members.getLast(), "hello", 500);
        Awaiting.await(() -> avoidsLaggingMember("{mode: 'nearest'}"));
        Awaiting.await(() -> avoidsLaggingMember("{mode: 'secondary'}"));
        widenLatencyWindow();
        Awaiting.await(() -> !avoidsLaggingMember("{mode: 'secondary'}"));
    }

    @Test
    void readsStopWaitingForASilentMember() {
        delay(members.getLast(), "hello", 600_000);
        delay(members.getFirst(), "find", 5_000);
        // The limit leaves no room for a probe's timeout.
        Awaiting.await(() -> router.run("{find: 'c', maxTimeMS: 6800, $readPreference: {mode: 'primaryPreferred'}}")
                .containsKey("cursor"));
    }

    @Test
    void maxStalenessAppliesWithoutAPrimary() {
        widenLatencyWindow();
        Awaiting.await(Duration.ofMinutes(3), () -> {
            run(router, "{update: 'c', updates: [{q: {}, u: {$inc: {n: 1}}}]}");
            return lastWriteMillis(members.get(1)) - lastWriteMillis(members.getLast()) > 90_000;
        });
        run(members.getFirst(), "{replSetStepDown: 600, force: true}");
        assertThat(avoidsLaggingMember("{mode: 'secondary'}")).isFalse();
        assertThat(avoidsLaggingMember("{mode: 'secondary', maxStalenessSeconds: 90}"))
                .isTrue();
    }

    private boolean avoidsLaggingMember(String preference) {
        return IntStream.range(0, 12)
                .mapToObj(_ -> router.run("{count: 'c', $readPreference: " + preference + "}"))
                .allMatch(reply -> reply.getNumber("n").intValue() == 1);
    }

    private static long lastWriteMillis(Server member) {
        return member.run("{hello: 1}")
                .getDocument("lastWrite")
                .getDateTime("lastWriteDate")
                .getValue();
    }

    private static void delay(Server member, String command, int millis) {
        run(
                member,
                "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['" + command
                        + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: " + millis + "}}");
    }

    private static void run(Server server, String command) {
        assertThat(server.run(command)).doesNotContainKey("errmsg");
    }

    private void widenLatencyWindow() {
        run(router, "{setParameter: 1, localPingThresholdMs: 60000, $db: 'admin'}");
    }
}
