package io.ostraka.server.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.task.ThreadOwner;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class ServerLogTest {
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void leavesLinesToTheThreadThatIsWriting() {
        CompletableFuture<Boolean> writing = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        ByteArrayOutputStream terminal = new ByteArrayOutputStream() {
            @Override
            public void flush() {
                writing.complete(true);
                resumed.join();
            }
        };
        try (ServerLog log =
                new ServerLog(Optional.empty(), ServerLog.Rotation.RENAME, new PrintStream(terminal, true, UTF_8))) {
            var first = CompletableFuture.runAsync(() -> log.write(event("first")), Thread::startVirtualThread);
            writing.join();
            log.write(event("second"));
            log.write(event("third"));
            resumed.complete(true);
            first.join();
            assertThat(terminal.toString(UTF_8))
                    .containsSubsequence("first", "second", "third")
                    .hasLineCount(3);
        }
    }

    @Test
    void startsANewLineAfterATruncatedOne(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("log");
        try (ServerLog log = logTo(file)) {
            log.rotate();
            Files.writeString(file, "{trunc");
            log.write(event("first"));
            log.write(event("second"));
        }
        assertThat(Files.readAllLines(file)).hasSize(3).startsWith("{trunc");
    }

    @Test
    void namesTheMemberOnlyInASharedProcess() {
        ThreadOwner member = new ThreadOwner("shard0/a:27019");
        Supplier<String> line =
                () -> CompletableFuture.supplyAsync(() -> JsonLine.of(event("first")), Thread::startVirtualThread)
                        .join();
        assertThat(ThreadOwner.call(member, line)).doesNotContain("member");
        SharedJvm.addMember(member);
        SharedJvm.addRouter(this);
        try {
            assertThat(ThreadOwner.call(member, line)).contains("\"member\": \"shard0/a:27019\"");
            assertThat(line.get()).doesNotContain("member");
        } finally {
            SharedJvm.remove(member);
            SharedJvm.remove(this);
        }
    }

    private static ServerLog logTo(Path file) {
        return new ServerLog(
                Optional.of(file),
                ServerLog.Rotation.RENAME,
                new PrintStream(new ByteArrayOutputStream(), true, UTF_8));
    }

    @Test
    void rotatesOnlyRegularFilesAndSurvivesAFailure(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("log");
        try (ServerLog log = logTo(file)) {
            log.rotate();
            Path moved = Files.move(file, directory.resolve("moved"));
            Files.createDirectory(file);
            assertThatThrownBy(log::rotate).hasMessageContaining("cannot be written");
            assertThat(file).isDirectory();
            log.write(event("first"));
            assertThat(moved).content().contains("first");

            Files.delete(file);
            log.rotate();
            log.write(event("second"));
            assertThat(file).content().contains("second");
            log.rotate();
            assertThat(file).isEmptyFile();
        }
    }

    private static LoggingEvent event(String message) {
        return new LoggingEvent("", new LoggerContext().getLogger("NETWORK"), Level.INFO, message, null, null);
    }
}
