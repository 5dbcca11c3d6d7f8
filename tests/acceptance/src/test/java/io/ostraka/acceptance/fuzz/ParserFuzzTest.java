package io.ostraka.acceptance.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.TestSize;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes the parsers of untrusted input with Jazzer, in a JVM of its own. Failing inputs are saved in {@code target}. */
class ParserFuzzTest {
    private static final String INSTRUMENTED = String.join(
            File.pathSeparator,
            "io.ostraka.wire.message.**",
            "io.ostraka.core.bson.**",
            "io.ostraka.server.options.**",
            "io.ostraka.security.login.**");

    /** Its edit distance loop would dominate the run time. */
    private static final String EXCLUDED = "io.ostraka.server.options.OptionTable";

    @Test
    @Tag("scaled")
    void parsersFailOnlyWithTheirDeclaredErrors(@TempDir Path directory) throws Exception {
        Path corpus = Files.createDirectory(directory.resolve("corpus"));
        List<byte[]> seeds = ParserTarget.seeds();
        for (int i = 0; i < seeds.size(); i++) {
            Files.write(corpus.resolve("seed" + i), seeds.get(i));
        }
        int runs = Integer.getInteger("ostraka.fuzz.runs", TestSize.of(2_000, 50_000, 200_000));
        Path log = Path.of("target", "fuzz.log");
        Process jazzer = new ProcessBuilder(ChildProcess.command(
                        ChildProcess.classPath(),
                        "com.code_intelligence.jazzer.Jazzer",
                        "--target_class=" + ParserTarget.class.getName(),
                        "--target_args=" + directory.resolve("mongod.conf"),
                        "--instrumentation_includes=" + INSTRUMENTED,
                        "--custom_hook_includes=" + INSTRUMENTED,
                        "--instrumentation_excludes=" + EXCLUDED,
                        "--custom_hook_excludes=" + EXCLUDED,
                        "--disabled_hooks=com.code_intelligence.jazzer.sanitizers.RegexRoadblocks",
                        "--reproducer_path=target",
                        "--keep_going=10",
                        "-artifact_prefix=target/",
                        "-seed=" + TestSize.seed(1) % Integer.MAX_VALUE,
                        "-runs=" + runs,
                        "-max_len=2048",
                        "-reload=0",
                        // On Linux, the peak size of a process includes that of its parent. The heap has its own limit.
                        "-rss_limit_mb=0",
                        corpus.toString()))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(jazzer.waitFor(30, TimeUnit.MINUTES)).isTrue();
            assertThat(Files.readString(log, StandardCharsets.ISO_8859_1))
                    .doesNotContain("== Java Exception")
                    .contains("Instrumented io.ostraka.core.bson.BsonCheck", "Done " + runs + " runs");
        } finally {
            jazzer.destroyForcibly();
        }
    }
}
