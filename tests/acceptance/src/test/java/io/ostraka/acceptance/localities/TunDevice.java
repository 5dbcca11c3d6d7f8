package io.ostraka.acceptance.localities;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.NullMarked;

/** A Linux network device whose IP packets this process carries. It exists until the process exits. Thread-safe. */
@NullMarked
final class TunDevice {
    static final String CLONE_DEVICE = "/dev/net/tun";
    static final int MTU = 9_000;

    private static final int O_RDWR = 2;
    private static final long TUNSETIFF = 0x400454caL;
    private static final short IFF_TUN_NO_PI = 0x1001;
    private static final int IFREQ_BYTES = 40;
    private static final int IFREQ_FLAGS_OFFSET = 16;

    private static final FunctionDescriptor TRANSFER = FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
    private static final MethodHandle OPEN =
            function("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), Linker.Option.firstVariadicArg(2));
    private static final MethodHandle IOCTL = function(
            "ioctl", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS), Linker.Option.firstVariadicArg(2));
    private static final MethodHandle READ = function("read", TRANSFER);
    private static final MethodHandle WRITE = function("write", TRANSFER);

    private final int descriptor;
    private final MemorySegment received = Arena.global().allocate(MTU);
    private final MemorySegment sent = Arena.global().allocate(MTU);

    /** Creates the device in the network namespace of this process. */
    TunDevice(String name) {
        try (Arena arena = Arena.ofConfined()) {
            descriptor = (int) call(OPEN, arena.allocateFrom(CLONE_DEVICE), O_RDWR);
            MemorySegment request = arena.allocate(IFREQ_BYTES, Long.BYTES);
            request.setString(0, name);
            request.set(JAVA_SHORT, IFREQ_FLAGS_OFFSET, IFF_TUN_NO_PI);
            if (descriptor < 0 || call(IOCTL, descriptor, TUNSETIFF, request) < 0) {
                throw new AssertionError("Cannot create the TUN device " + name);
            }
        }
    }

    @SuppressWarnings("restricted")
    private static MethodHandle function(String name, FunctionDescriptor signature, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature, options);
    }

    private static long call(MethodHandle function, Object... arguments) {
        try {
            return ((Number) function.invokeWithArguments(arguments)).longValue();
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** Waits for the next packet that the kernel sends through the device. Only one thread may call this. */
    byte[] take() {
        long length = call(READ, descriptor, received, received.byteSize());
        if (length < 0) {
            throw new AssertionError("Cannot read from a TUN device");
        }
        return received.asSlice(0, length).toArray(JAVA_BYTE);
    }

    /** Gives the kernel a packet, as if the device had received it. Like a network, this can drop it. */
    synchronized void deliver(byte[] packet) {
        MemorySegment.copy(packet, 0, sent, JAVA_BYTE, 0, packet.length);
        var _ = call(WRITE, descriptor, sent, (long) packet.length);
    }
}
