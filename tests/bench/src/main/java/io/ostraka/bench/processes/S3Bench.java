package io.ostraka.bench.processes;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Times full backups in a heap of 256 MB, to a directory and to SeaweedFS in turn. */
@NullMarked
final class S3Bench {
    private static final int PORT = Integer.getInteger("ostraka.s3Port", 19_000);

    private S3Bench() {}

    static void run(String launcher, String uri, Path directory, int rounds) throws IOException {
        Path script = Path.of(launcher).resolveSibling("tests/deployment/seaweedfs.sh");
        Process store = new ProcessBuilder(
                        "bash", script.toString(), directory.resolve("store").toString(), Integer.toString(PORT))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            if (store.inputReader(StandardCharsets.UTF_8).lines().noneMatch("S3 is ready"::equals)) {
                throw new IOException("SeaweedFS did not start");
            }
            List<String> backup = List.of(
                    "env",
                    "AWS_ACCESS_KEY_ID=test",
                    "AWS_SECRET_ACCESS_KEY=test",
                    "AWS_REGION=us-east-1",
                    "AWS_EC2_METADATA_DISABLED=true",
                    "OSTRAKA_MEMORY=640m",
                    launcher,
                    "backup",
                    "--network-only",
                    "--uri",
                    uri);
            String key = "--encryptionKeyFile=" + Files.writeString(directory.resolve("key"), "A".repeat(43));
            String endpoint = "--endpoint=http://127.0.0.1:" + PORT;
            Path log = directory.resolve("tool.log");
            Path archive = directory.resolve("archive");
            time(log, backup, "--to=" + archive); // Warms up the servers.
            Files.readAllLines(log).stream()
                    .filter(line -> line.startsWith("Copied"))
                    .forEach(System.out::println);
            for (int round = 0; round < rounds; round++) {
                Directories.delete(archive);
                double local = time(log, backup, "--to=" + archive);
                double before = cpuSeconds(store);
                double plain = time(log, backup, "--to=s3://backups/plain" + round, endpoint);
                double storeCpu = cpuSeconds(store) - before;
                double encrypted = time(log, backup, "--to=s3://backups/encrypted" + round, endpoint, key);
                System.out.printf(
                        Locale.ROOT,
                        "directory %.1f s; S3 %.1f s, speed ratio %.2f, SeaweedFS used %.1f s of CPU; encrypted S3 %.1f s, ratio %.2f%n",
                        local,
                        plain,
                        local / plain,
                        storeCpu,
                        encrypted,
                        local / encrypted);
            }
        } finally {
            store.destroyForcibly().onExit().join();
        }
    }

    private static double time(Path log, List<String> backup, String... options) throws IOException {
        return BackupBench.time(
                log, Stream.concat(backup.stream(), Stream.of(options)).toList());
    }

    private static double cpuSeconds(Process process) {
        return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
    }
}
