package io.ostraka.acceptance.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.check.CheckedMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Fails a test during which a check of {@link CheckedMode} failed, in this JVM or in a child process. JUnit loads it as a service. */
public final class CheckedModeReport implements AfterEachCallback, AfterAllCallback {
    private static final int MAX_CHARACTERS = 8_000;

    private static final Path FILE = Path.of(
                    "target", "checked-" + ProcessHandle.current().pid() + ".txt")
            .toAbsolutePath();

    static {
        System.setProperty(CheckedMode.REPORT_PROPERTY, FILE.toString());
    }

    /** Returns the JVM options that give a child process this JVM's mode and report. */
    public static List<String> childOptions() {
        return List.of(
                "-D" + CheckedMode.PROPERTY + "=" + CheckedMode.ENABLED,
                "-D" + CheckedMode.REPORT_PROPERTY + "=" + FILE);
    }

    /** Returns the failed checks since the previous call, or an empty string. */
    public static String take() {
        try {
            if (!Files.exists(FILE)) {
                return "";
            }
            // A failure that is reported meanwhile starts a new file.
            Path taken = Files.move(FILE, Path.of(FILE + ".taken"), StandardCopyOption.REPLACE_EXISTING);
            String failures = Files.readString(taken);
            return failures.substring(0, Math.min(failures.length(), MAX_CHARACTERS));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        assertThat(take()).as("failed checks").isEmpty();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        afterEach(context);
    }
}
