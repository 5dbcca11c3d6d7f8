package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.IncompatibleThreadStateException;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.ClassPrepareEvent;
import io.ostraka.acceptance.support.Awaiting;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Kills a process just before a durable file operation, in Ostraka or in a library, by means of debugger breakpoints. A
 * step is named by its call stack and occurrence, so new durable steps are covered without being registered.
 */
final class CrashInjector implements AutoCloseable {
    private static final Map<String, Set<String>> DURABLE_OPERATIONS = Map.of(
            "java.nio.file.Files",
            Set.of("move", "delete", "deleteIfExists", "createLink"),
            "io.ostraka.core.file.Durable",
            Set.of("sync"),
            "io.ostraka.storage.Engine",
            Set.of("write", "flush", "checkpoint"),
            "org.rocksdb.RocksDB",
            Set.of("ingestExternalFile"),
            // Follows an ingestion, and precedes its batch.
            "io.ostraka.storage.RecordCache",
            Set.of("evict"),
            "io.ostraka.storage.journal.JournalSegment",
            Set.of("finishRecord"));

    /** A repeated step is interrupted before it starts and after its first iteration. */
    private static final int OCCURRENCES = 2;

    private final VirtualMachine debuggee;
    private final Thread listener;
    private final Map<String, Integer> counts = new HashMap<>();
    private volatile String crashedAt;

    CrashInjector(Mongod victim, Predicate<String> crashesAt) throws Exception {
        AttachingConnector connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                .filter(each -> each.name().endsWith("SocketAttach"))
                .findFirst()
                .orElseThrow();
        var arguments = connector.defaultArguments();
        arguments.get("hostname").setValue("127.0.0.1");
        arguments.get("port").setValue(Integer.toString(victim.debugPort()));
        debuggee = connector.attach(arguments);
        for (String type : DURABLE_OPERATIONS.keySet()) {
            var whenLoaded = debuggee.eventRequestManager().createClassPrepareRequest();
            whenLoaded.addClassFilter(type);
            whenLoaded.enable();
            debuggee.classesByName(type).forEach(this::setBreakpoints);
        }
        listener = Thread.ofPlatform().daemon().start(() -> listen(victim, crashesAt));
    }

    private void setBreakpoints(ReferenceType type) {
        type.methods().stream()
                .filter(method -> !method.isNative())
                .filter(method -> DURABLE_OPERATIONS.get(type.name()).contains(method.name()))
                .forEach(method -> debuggee.eventRequestManager()
                        .createBreakpointRequest(method.location())
                        .enable());
    }

    private void listen(Mongod victim, Predicate<String> crashesAt) {
        try {
            while (true) {
                var events = debuggee.eventQueue().remove();
                for (var event : events) {
                    if (event instanceof ClassPrepareEvent loaded) {
                        setBreakpoints(loaded.referenceType());
                    } else if (event instanceof BreakpointEvent breakpoint) {
                        String stack = breakpoint.thread().frames().stream()
                                .map(frame -> frame.location().declaringType().name() + "."
                                        + frame.location().method().name() + ":"
                                        + frame.location().lineNumber())
                                .filter(frame -> frame.matches("(io.ostraka|org.apache.ratis.server).*")
                                        && !frame.contains("$$"))
                                .limit(4)
                                .map(frame -> frame.replaceFirst("[a-z.]*", ""))
                                .collect(Collectors.joining(" < "));
                        int count = counts.merge(stack, 1, Integer::sum);
                        // Each store write of an index build or a reconfiguration is a different step with the same
                        // stack.
                        if (count <= (stack.startsWith("Engine.write") ? 6 : OCCURRENCES)
                                && crashesAt.test(stack + " #" + count)) {
                            crashedAt = stack + " #" + count;
                            victim.kill();
                            return;
                        }
                    }
                }
                events.resume();
            }
        } catch (InterruptedException | VMDisconnectedException detached) {
            return;
        } catch (IncompatibleThreadStateException e) {
            throw new AssertionError(e);
        }
    }

    Optional<String> crashedAt() {
        return Optional.ofNullable(crashedAt);
    }

    @Override
    public void close() {
        try {
            debuggee.dispose();
        } catch (VMDisconnectedException killed) {
            assertThat(crashedAt).isNotNull();
        }
        Awaiting.await(() -> !listener.isAlive());
    }
}
