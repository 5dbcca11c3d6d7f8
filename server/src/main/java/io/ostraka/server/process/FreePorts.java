package io.ostraka.server.process;

import io.ostraka.core.time.Ids;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Finds consecutive loopback ports that are unused now. */
@NullMarked
public final class FreePorts {
    /** Operating systems take the ports of outgoing connections from above this range. */
    private static final int FIRST = 10_000;

    private static final int RANGE = 9_000;

    private FreePorts() {}

    /** Returns the first of them, or throws {@link StartRefused}. */
    public static int find(int count, Ids ids) {
        return IntStream.generate(() -> FIRST + Math.floorMod(ids.random(), RANGE))
                .limit(100)
                .filter(first -> IntStream.range(first, first + count).allMatch(FreePorts::isFree))
                .findFirst()
                .orElseThrow(() -> new StartRefused("Cannot find " + count + " consecutive free ports."));
    }

    private static boolean isFree(int port) {
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return true;
        } catch (IOException used) {
            return false;
        }
    }
}
