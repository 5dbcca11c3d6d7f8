package io.ostraka.acceptance.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.capture.BackupJob;
import io.ostraka.command.spec.BackupSpecs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SlowDownloadTest {
    @Test
    void leasesOutliveALongLogDownload(@TempDir Path directory, @TempDir Path archive) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 1);
            try (MongoClient client = MongoClients.create("mongodb://" + cluster.router());
                    Server router = new Server("mongodb://" + cluster.router(), "d");
                    Server shard =
                            new Server("mongodb://" + cluster.members("shard0").getFirst(), "admin")) {
                StringWriter output = new StringWriter();
                CompletableFuture<Boolean> stop = new CompletableFuture<>();
                PrintWriter writer = new PrintWriter(output) {
                    private int backups;

                    @Override
                    public void write(String text) {
                        super.write(text);
                        if (text.startsWith("Copied")) {
                            backups++;
                            // The first backup is extended once more while the second holds its lease.
                            if (backups == 2) {
                                delayNextLogRead(shard);
                            } else if (backups == 3) {
                                stop.complete(true);
                            }
                        }
                    }
                };
                // Leases expire when a write is applied.
                CompletableFuture<Void> writes = CompletableFuture.runAsync(
                        () -> {
                            while (!stop.isDone()) {
                                router.run("{insert: 'c', documents: [{}]}");
                            }
                        },
                        Thread.ofVirtual()::start);
                try {
                    new BackupJob(
                                    client,
                                    Optional.empty(),
                                    new Archive(archive),
                                    new BackupJob.Settings(
                                            true,
                                            Duration.ZERO,
                                            Duration.ofSeconds(1),
                                            1,
                                            1 << 30,
                                            true,
                                            Duration.ofSeconds(10)),
                                    stop,
                                    new Reporter(writer, writer, false))
                            .run();
                } finally {
                    stop.complete(true);
                    writes.join();
                }
                assertThat(output.toString()).contains("Copied").doesNotContain("Restarting", "cannot be restored");
            }
        }
    }

    private static void delayNextLogRead(Server shard) {
        assertThat(shard.run("{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['"
                        + BackupSpecs.READ_LOG.name()
                        + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: 14000}}"))
                .doesNotContainKey("errmsg");
    }
}
