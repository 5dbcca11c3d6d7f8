package io.ostraka.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.roastedroot.quickjs4j.core.Engine_ModuleExports;
import io.roastedroot.quickjs4j.core.JavyPluginModule;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.WasmModule;
import run.endive.wasm.types.FunctionImport;

/** One WebAssembly instance of QuickJS. It is unusable after its host has thrown. Not thread-safe. */
@NullMarked
final class Interpreter {
    /** Everything that the interpreter can reach. Any method may throw to end it. */
    interface Host {
        /** Called after every few thousand reads of memory. */
        void check();

        /** Called with the new size before the memory grows. */
        void reserve(long bytes);

        long wallMillis();

        /** Answers {@code host(name, ...arguments)} of {@code types.js}. The caller owns the result. */
        long call(long name, long[] arguments);
    }

    private final Host host;
    private final Instance instance;

    Interpreter(int pages, Host host) {
        this.host = host;
        WasmModule module = JavyPluginModule.load();
        ImportValues.Builder imports = ImportValues.builder();
        module.importSection().stream()
                .map(FunctionImport.class::cast)
                .forEach(each -> imports.addFunction(new HostFunction(
                        each.module(),
                        each.name(),
                        module.typeSection().getType(each.typeIndex()),
                        (caller, arguments) ->
                                new long[] {SystemCalls.call(each.name(), arguments, caller.memory(), host::wallMillis)
                                })));
        instance = Instance.builder(module)
                .withMemoryFactory(limits -> new MeteredMemory(Math.max(pages, limits.initialPages()), host))
                .withMachineFactory(JavyPluginModule::create)
                .withImportValues(imports.build())
                .build();
        // The build's own function returns 0, with which QuickJS would start its cycle collector far too late.
        FunctionOverride.install(
                instance,
                PinnedBuild.USABLE_SIZE_SLOT,
                arguments -> PinnedBuild.usableSize(instance, (int) arguments[0]));
    }

    Instance instance() {
        return instance;
    }

    /** Starts QuickJS and evaluates a module. */
    void start(String source) {
        PinnedBuild.check(instance);
        Engine_ModuleExports exports = new Engine_ModuleExports(instance);
        // The cycle collector stays off until QuickJs schedules it.
        exports.initializeRuntime(Long.MAX_VALUE);
        byte[] bytes = source.getBytes(UTF_8);
        int address = exports.cabiRealloc(0, 0, 1, bytes.length);
        instance.memory().write(address, bytes);
        int compiled = exports.compileSrc(address, bytes.length);
        exports.abiFree(address, bytes.length, 1);
        exports.eval(instance.memory().readInt(compiled), instance.memory().readInt(compiled + Integer.BYTES), 0, 0);
    }

    /** Connects an interpreter whose memory has the evaluated module to its host. */
    QuickJs connect(RuntimeExports exports) {
        FunctionOverride.install(instance, exports.hostSlot(), this::callHost);
        return new QuickJs(instance, exports);
    }

    /** Takes the parameters of a built-in function: the context, {@code this}, and the count and address of the arguments. */
    private long callHost(long[] parameters) {
        StackHeadroom.require();
        Memory memory = instance.memory();
        int address = (int) parameters[3];
        long[] arguments = new long[(int) parameters[2] - 1];
        for (int i = 0; i < arguments.length; i++) {
            arguments[i] = memory.readLong(address + (1 + i) * Long.BYTES);
        }
        return host.call(memory.readLong(address), arguments);
    }
}
