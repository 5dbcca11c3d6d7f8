package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ostraka.acceptance.support.ChildProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compiles the server of an earlier commit against the current libraries, which takes a fraction of its own build. */
public final class Release {
    private Release() {}

    /** Returns the class path. Skips the test in a checkout without that commit. */
    public static String compile(String commit, Path directory) throws Exception {
        assumeTrue(new ProcessBuilder("git", "cat-file", "-e", commit).start().waitFor() == 0, "needs the git history");
        String libraries = Stream.of(ChildProcess.classPath().split(":", -1))
                .filter(entry -> entry.endsWith(".jar")
                        && !Path.of(entry).getFileName().toString().startsWith("ostraka-"))
                .collect(Collectors.joining(":"));
        String script = """
    git -C ../.. archive "$1" | tar -x -C "$2"
    cd "$2"
    mkdir classes
    for files in */src/main/resources */src/main/filtered; do cp -R "$files/." classes; done
    "$3/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -J-Xms512m -encoding UTF-8 -proc:none -nowarn -d classes \\
      -cp "$4" -sourcepath "$(printf '%s:' */src/main/java)" $(find server/src/main replication/src/main -name '*.java')
    """;
        Process build = new ProcessBuilder(
                        "sh",
                        "-ec",
                        script,
                        "sh",
                        commit,
                        Files.createDirectories(directory).toString(),
                        System.getProperty("java.home"),
                        libraries)
                .redirectErrorStream(true)
                .start();
        String output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(build.waitFor()).as("%s", output).isZero();
        return directory.resolve("classes") + ":" + libraries;
    }
}
