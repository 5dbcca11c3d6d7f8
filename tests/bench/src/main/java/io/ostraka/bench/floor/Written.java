package io.ostraka.bench.floor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What this process gave the system to write. Linux tells it; elsewhere it is nothing. */
public final class Written {
    private Written() {}

    /** Bytes of all writes, to files and sockets. */
    public static long inAll() throws IOException {
        return field("wchar: ");
    }

    /** Bytes that go to disks, by whole pages. */
    public static long toDisk() throws IOException {
        return field("write_bytes: ");
    }

    private static long field(String name) throws IOException {
        Path io = Path.of("/proc/self/io");
        if (!Files.exists(io)) {
            return 0;
        }
        return Files.readAllLines(io).stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.substring(name.length())))
                .findFirst()
                .orElse(0);
    }
}
