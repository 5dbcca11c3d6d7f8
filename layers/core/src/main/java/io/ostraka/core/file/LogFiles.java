package io.ostraka.core.file;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Keeps one event per line in text logs. */
@NullMarked
public final class LogFiles {
    private LogFiles() {}

    /** Returns a newline if a full disk or a crash has truncated the file's last line, and otherwise an empty string. */
    public static String missingNewline(Path path) {
        if (!Files.isRegularFile(path)) {
            return "";
        }
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            file.seek(Math.max(0, file.length() - 1));
            int last = file.read();
            return last == -1 || last == '\n' ? "" : "\n";
        } catch (IOException writeOnly) {
            return "";
        }
    }
}
