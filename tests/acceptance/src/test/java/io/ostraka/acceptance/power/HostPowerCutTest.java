package io.ostraka.acceptance.power;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.hosts.HostProcesses;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Cuts the power of all processes of {@code ostraka start} at once, each on its own {@link Disk}. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HostPowerCutTest {
    private static final int HOSTS = 3;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final long seed = Seeds.fresh();
    private final List<Disk> disks = new ArrayList<>();
    private final List<ProcessHandle> running = new ArrayList<>();

    @AfterEach
    void removeDisks() {
        Assertions.assertAll(disks.stream().<Executable>map(disk -> disk::close));
    }

    @Test
    void theClusterRestartsWithAllAcknowledgedWritesAndItsOwnMembers() {
        for (int host = 0; host < HOSTS; host++) {
            disks.add(new Disk(directory.resolve("disk" + host), host == 1 ? FileSystem.XFS : FileSystem.EXT4));
        }
        try (HostProcesses hosts = new HostProcesses(directory, HOSTS);
                MongoClient client = Drivers.connect(hosts.uri())) {
            start(hosts);
            hosts.init();
            Admin admin = new Admin(client);
            for (String namespace : List.of(SizedInserts.NAMESPACE, "d.accounts")) {
                admin.run("{shardCollection: '" + namespace + "', key: {_id: 'hashed'}}");
            }
            List<String> placement = hosts.awaitPlacement(admin);

            SizedInserts inserts = new SizedInserts(seed);
            inserts.setLoad(6_000, Duration.ofMillis(100));
            List<Workload> workloads = List.of(inserts, new Paced(new Bank(seed), Duration.ofMillis(300)));
            UnderFaults.run(
                    () -> Drivers.connect(hosts.uri()),
                    workloads,
                    () -> {
                        for (double survivingShare : new double[] {0, 0.5}) {
                            int target = inserts.acknowledged() + 50;
                            Awaiting.await(PATIENCE, () -> inserts.acknowledged() >= target);
                            cutPower(hosts, survivingShare);
                            start(hosts);
                            assertThat(hosts.awaitPlacement(admin)).isEqualTo(placement);
                        }
                        Awaiting.await(PATIENCE, () -> workloads.stream().allMatch(Workload::isEnough));
                    },
                    "seed " + seed);
            assertThat(hosts.output()).doesNotContain("ostraka.damaged", "ostraka.diverged");
        }
    }

    private void start(HostProcesses hosts) {
        running.clear();
        for (int host = 0; host < HOSTS; host++) {
            Disk disk = disks.get(host);
            long pid = hosts.start(host, disk.root().resolve("data"), ServerCommand::of);
            disk.killOnClose(pid);
            running.add(ProcessHandle.of(pid).orElseThrow());
        }
    }

    private void cutPower(HostProcesses hosts, double survivingShare) {
        disks.forEach(Disk::powerOff);
        // A process cannot exit while it waits for a stalled disk.
        running.forEach(ProcessHandle::destroyForcibly);
        disks.forEach(Disk::resume);
        hosts.kill();
        for (int host = 0; host < HOSTS; host++) {
            System.out.println("Disk " + host + " " + disks.get(host).powerOn(survivingShare, seed + host));
        }
    }
}
