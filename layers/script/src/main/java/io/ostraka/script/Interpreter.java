package io.ostraka.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ostraka.core.memory.MemoryAccount;
import io.roastedroot.quickjs4j.core.Engine_ModuleExports;
import io.roastedroot.quickjs4j.core.JavyPluginModule;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.WasmModule;
import run.endive.wasm.types.FunctionImport;

/** One WebAssembly instance of QuickJS. It is unusable after any exception. Not thread-safe. */
@NullMarked
final class Interpreter {
    /** Everything that the interpreter can reach. Any method may throw to end it. */
    interface Host {
        /** Called about every 100 microseconds. */
        void check();

        /** Called with the new size before the memory grows. */
        void reserve(long bytes);

        long wallMillis();

        /** Answers {@code host(name, argument)} of {@code types.js}. The interpreter cannot take an empty answer. */
        String call(String name, String argument);
    }

    private static final String HOST_CALL = "invoke";

    private final Host host;
    private final Instance instance;
    private final Engine_ModuleExports exports;

    /** The address and length of the host's latest answer. The interpreter frees the answer, but not this pair. */
    private int answerSlot;

    Interpreter(int pages, Host host) {
        this.host = host;
        WasmModule module = JavyPluginModule.load();
        ImportValues.Builder imports = ImportValues.builder();
        module.importSection().stream()
                .map(FunctionImport.class::cast)
                .forEach(each -> imports.addFunction(new HostFunction(
                        each.module(), each.name(), module.typeSection().getType(each.typeIndex()), (_, arguments) ->
                                new long[] {callImport(each.name(), arguments)})));
        instance = Instance.builder(module)
                .withMemoryFactory(limits -> new MeteredMemory(Math.max(pages, limits.initialPages()), host))
                .withMachineFactory(JavyPluginModule::create)
                .withImportValues(imports.build())
                .build();
        exports = new Engine_ModuleExports(instance);
    }

    Instance instance() {
        return instance;
    }

    /** Starts QuickJS and evaluates a module. */
    void start(String source) {
        exports.initializeRuntime();
        byte[] bytes = source.getBytes(UTF_8);
        int address = copyIn(bytes);
        int compiled = exports.compileSrc(address, bytes.length);
        exports.abiFree(address, bytes.length, 1);
        exports.eval(instance.memory().readInt(compiled), instance.memory().readInt(compiled + Integer.BYTES), 0, 0);
    }

    private long callImport(String name, long[] arguments) {
        Memory memory = instance.memory();
        if (!name.equals(HOST_CALL)) {
            return SystemCalls.call(name, arguments, memory, host::wallMillis);
        }
        StackHeadroom.require();
        // The argument and what the host derives from it are copies outside the interpreter's memory.
        MemoryAccount.current().holdDocument((int) arguments[5]);
        byte[] answer = host.call(
                        memory.readString((int) arguments[2], (int) arguments[3]),
                        memory.readString((int) arguments[4], (int) arguments[5]))
                .getBytes(UTF_8);
        if (answerSlot == 0) {
            answerSlot = exports.cabiRealloc(0, 0, Integer.BYTES, 2 * Integer.BYTES);
        }
        memory.writeI32(answerSlot, copyIn(answer));
        memory.writeI32(answerSlot + Integer.BYTES, answer.length);
        return answerSlot;
    }

    private int copyIn(byte[] bytes) {
        int address = exports.cabiRealloc(0, 0, 1, bytes.length);
        instance.memory().write(address, bytes);
        return address;
    }
}
