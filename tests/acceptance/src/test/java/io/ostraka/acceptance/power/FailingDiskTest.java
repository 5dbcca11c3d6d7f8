package io.ostraka.acceptance.power;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.support.Awaiting;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Particular faults of one disk in a replica set of three. The members' logs stay in {@code target/power}. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FailingDiskTest {
    @TempDir
    Path directory;

    private final Deployment deployment = new Deployment(Topology.REPLICA_SET);
    private final SizedInserts inserts = new SizedInserts(1);

    @AfterEach
    void stop(TestInfo test) throws IOException {
        try (deployment) {
            deployment.saveLogs(Path.of(
                    "target", "power", test.getTestMethod().orElseThrow().getName()));
        }
    }

    @Test
    void anotherMemberTakesOverWhenThePrimarysDiskStalls() {
        deployment.start(directory, FileSystem.EXT4, System.out::println);
        UnderFaults.run(
                deployment::connect, List.of(inserts), this::stallThePrimary, "after a stall of the primary's disk");
        deployment.awaitEqualData();
    }

    private void stallThePrimary() {
        deployment.await("the first inserts", () -> inserts.acknowledged() > 50);
        List<Host> hosts = deployment.hostsByRole("rs0");
        Disk disk = hosts.getFirst().disk();
        long started = System.nanoTime();
        disk.stallWrites();
        try {
            Awaiting.await(() ->
                    member(hosts.get(1)).isPrimary() || member(hosts.get(2)).isPrimary());
            int before = inserts.acknowledged();
            Awaiting.await(Duration.ofSeconds(45), () -> inserts.acknowledged() > before);
            System.out.println("Writes resumed "
                    + Duration.ofNanos(System.nanoTime() - started).toMillis()
                    + " ms after the primary's disk stalled");
        } catch (AssertionError e) {
            throw new AssertionError("Writes did not resume on another member while the primary's disk stalled", e);
        } finally {
            disk.resume();
        }
        deployment.awaitHealthy();
    }

    /**
     * Linux keeps the pages of a failed write in its cache, marked clean. A member that restarts without a reboot reads
     * them although the disk does not have them.
     */
    @Test
    void aFailedLogWriteLeavesNoHoleForALaterPowerCut() {
        deployment.start(directory, FileSystem.XFS, System.out::println);
        try (MongoClient client = deployment.connect()) {
            inserts.prepare(client);
            deployment.awaitEqualData();
            List<Host> hosts = deployment.hostsByRole("rs0");
            Host secondary = hosts.get(1);
            Host stopped = hosts.get(2);

            // The entry spans several pages, because the next append writes the last one again.
            secondary.failNextWrite("unwritable");
            inserts.insert(client, "unwritable".repeat(2_000));
            assertThat(member(secondary).awaitExit()).isEqualTo(14);
            deployment.awaitHealthy();

            // Only the secondary and the primary have the later inserts, and the primary restarts last.
            stopped.powerOff();
            stopped.powerOn(0, 0);
            int target = inserts.acknowledged() + 20;
            deployment.await("20 more inserts", () -> {
                inserts.insert(client);
                return inserts.acknowledged() >= target;
            });
            List<Host> cut = List.of(hosts.getFirst(), secondary);
            cut.forEach(Host::powerOff);
            // Unmounting one disk can wait for the other.
            cut.forEach(host -> host.disk().resume());
            cut.forEach(host -> host.powerOn(0, 0));

            secondary.start();
            stopped.start();
            deployment.awaitHealthy();
            deployment.await("a read of all inserts", () -> {
                inserts.check(client, "without the former primary");
                return true;
            });
            hosts.getFirst().start();
            deployment.awaitHealthy();
            deployment.awaitEqualData();
        }
    }

    private static Member member(Host host) {
        return host.members().getFirst();
    }
}
