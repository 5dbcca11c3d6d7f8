package io.ostraka.bench.size;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.ostraka.bench.cluster.Server;
import io.ostraka.core.check.Check;
import io.ostraka.core.file.Directories;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Drops the data files of some directories from the page cache four times a second. It needs no privileges. */
@NullMarked
final class PageCacheEvictor implements AutoCloseable {
    private static final int DONT_NEED = 4;
    private static final MethodHandle OPEN = function("open", ValueLayout.ADDRESS, JAVA_INT);
    private static final MethodHandle ADVISE = function("posix_fadvise", JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
    private static final MethodHandle CLOSE = function("close", JAVA_INT);

    private final CompletableFuture<?> task;
    private volatile boolean closed;

    PageCacheEvictor(Server... servers) {
        task = CompletableFuture.runAsync(
                () -> {
                    while (!closed) {
                        for (Server server : servers) {
                            evict(server.directory);
                            evict(server.directory.resolve("db"));
                        }
                        SizeBench.pause(250);
                    }
                },
                Thread.ofPlatform().daemon()::start);
    }

    @SuppressWarnings("restricted")
    private static MethodHandle function(String name, MemoryLayout... arguments) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, arguments));
    }

    private static void evict(Path directory) {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            for (Path file : Directories.list(directory, ".*\\.(sst|wt)")) {
                int descriptor = (int) OPEN.invokeExact(arena.allocateFrom(file.toString()), 0);
                if (descriptor >= 0) { // A compaction may have deleted it.
                    int advised = (int) ADVISE.invokeExact(descriptor, 0L, 0L, DONT_NEED);
                    Check.that((int) CLOSE.invokeExact(descriptor) == 0 && advised == 0, "the pages are dropped");
                }
            }
        } catch (Throwable e) {
            throw new IllegalStateException("Cannot drop " + directory + " from the page cache", e);
        }
    }

    @Override
    public void close() {
        closed = true;
        task.join();
    }
}
