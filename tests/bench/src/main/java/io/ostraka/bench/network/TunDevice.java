package io.ostraka.bench.network;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.NullMarked;

/** A Linux network interface whose IP packets this process reads and writes. It exists until the process ends. Thread-safe. */
@NullMarked
@SuppressWarnings("restricted")
final class TunDevice {
    private static final int O_RDWR = 2;
    private static final long TUNSETIFF = 0x400454ca;
    private static final short IFF_TUN_NO_PI = 0x1001;
    private static final int NAME_BYTES = 16;
    private static final int MAX_PACKET_BYTES = 2_048;
    private static final FunctionDescriptor TRANSFER = FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
    private static final MethodHandle READ = function("read", TRANSFER);
    private static final MethodHandle WRITE = function("write", TRANSFER);

    private final MemorySegment in = Arena.ofAuto().allocate(MAX_PACKET_BYTES);
    private final MemorySegment out = Arena.ofAuto().allocate(MAX_PACKET_BYTES);
    private final int file;

    TunDevice(String name) throws IOException {
        int status;
        try (Arena arena = Arena.ofConfined()) {
            file = (int) function("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT))
                    .invokeExact(arena.allocateFrom("/dev/net/tun"), O_RDWR);
            MemorySegment request = arena.allocate(64, Long.BYTES);
            request.setString(0, name);
            request.set(JAVA_SHORT, NAME_BYTES, IFF_TUN_NO_PI);
            status = (int) function(
                            "ioctl",
                            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
                            Linker.Option.firstVariadicArg(2))
                    .invokeExact(file, TUNSETIFF, request);
        } catch (Throwable e) {
            throw new IOException(e);
        }
        if (status < 0) {
            throw new IOException("Cannot create a TUN device. It needs root and /dev/net/tun.");
        }
    }

    private static MethodHandle function(String name, FunctionDescriptor descriptor, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), descriptor, options);
    }

    /** Waits for a packet, on one thread only. Returns an empty array once the device is gone. */
    byte[] read() {
        return in.asSlice(0, Math.max(0, transfer(READ, in, MAX_PACKET_BYTES))).toArray(JAVA_BYTE);
    }

    synchronized void write(byte[] packet) {
        var _ = transfer(WRITE, out.copyFrom(MemorySegment.ofArray(packet)), packet.length);
    }

    private long transfer(MethodHandle call, MemorySegment buffer, long bytes) {
        try {
            return (long) call.invokeExact(file, buffer, bytes);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }
}
