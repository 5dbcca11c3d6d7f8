package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.file.Directories;
import io.ostraka.core.format.DataFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The server of a release. The previous one is compiled from its commit on first use, which takes a fraction of its own
 * build, and is kept in {@code target/releases}.
 */
@NullMarked
public enum Release {
    V0_8_0("8f023f1f", 11),
    CURRENT("HEAD", DataFormat.LATEST);

    private static final String EXTRACT = "git -C ../.. archive \"$1\" | tar -x -C \"$2\"";

    private static final String COMPILE = """
            cd "$1"
            modules=$(echo layers/* server)
            mkdir classes
            for module in $modules; do
              for files in "$module/src/main/resources" "$module/src/main/filtered"; do
                if [ -d "$files" ]; then cp -R "$files/." classes; fi
              done
            done
            "$2/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -J-Xms1g -encoding UTF-8 -proc:none -nowarn \\
              -d classes -cp "$3" -sourcepath "$(printf '%s/src/main/java:' $modules)" \\
              $(find $modules -name '*.java' | grep -E '(server|replication|console)/src/main/')
            """;

    private final String commit;
    private final int format;

    Release(String commit, int format) {
        this.commit = commit;
        this.format = format;
    }

    /** Returns the data format of a deployment that this release creates. */
    int format() {
        return format;
    }

    /**
     * Compiles the release and downloads its libraries, unless that was done. This takes minutes on a busy machine, so
     * call it before a test's time limit starts.
     */
    void build() {
        var _ = classPath();
    }

    /** Returns the class path. Skips the test in a checkout without the release's commit. */
    public synchronized String classPath() {
        if (this == CURRENT) {
            return ChildProcess.classPath();
        }
        try {
            Path directory = Path.of("target", "releases", commit).toAbsolutePath();
            if (!Files.isDirectory(directory)) {
                compile(directory);
            }
            return directory.resolve("classes") + ":" + ReleaseLibraries.of(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Another test JVM may compile the same release, so the directory appears only when it is complete. */
    private void compile(Path directory) throws IOException {
        assumeTrue(shell("git cat-file -e \"$1\"", commit).exitCode() == 0, "needs the git history");
        Path draft = Files.createTempDirectory(Files.createDirectories(directory.getParent()), "draft");
        try {
            shell(EXTRACT, commit, draft.toString()).check();
            shell(COMPILE, draft.toString(), System.getProperty("java.home"), ReleaseLibraries.of(draft))
                    .check();
            assertThat(draft.toFile().renameTo(directory.toFile()) || Files.isDirectory(directory))
                    .isTrue();
        } finally {
            Directories.delete(draft);
        }
    }

    record ShellResult(int exitCode, String output) {
        void check() {
            assertThat(exitCode).as("%s", output).isZero();
        }
    }

    static ShellResult shell(String script, String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script, "sh").redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new ShellResult(process.onExit().join().exitValue(), output);
    }
}
