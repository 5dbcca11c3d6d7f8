package io.ostraka.server.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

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

    private static LoggingEvent event(String message) {
        return new LoggingEvent("", new LoggerContext().getLogger("NETWORK"), Level.INFO, message, null, null);
    }
}
