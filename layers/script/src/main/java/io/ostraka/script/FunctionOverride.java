package io.ostraka.script;

import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.runtime.TableInstance;
import run.endive.wasm.WasmModule;
import run.endive.wasm.types.FunctionImport;
import run.endive.wasm.types.ImportSection;

/** Makes a C function pointer of an instance call Java. A pointer is a slot in a table, which can refer to another module's function. */
@NullMarked
final class FunctionOverride {
    private static final String NAME = "override";

    private FunctionOverride() {}

    /** Replaces the function in a slot by one with the same signature. */
    static void install(Instance instance, int slot, ToLongFunction<long[]> function) {
        TableInstance table = instance.table(0);
        int type = instance.functionType(table.ref(slot));
        WasmModule module = WasmModule.builder()
                .setTypeSection(instance.module().typeSection())
                .setImportSection(ImportSection.builder()
                        .addImport(new FunctionImport(NAME, NAME, type))
                        .build())
                .withValidation(false)
                .build();
        HostFunction imported = new HostFunction(
                NAME, NAME, instance.type(type), (_, arguments) -> new long[] {function.applyAsLong(arguments)});
        Instance override = Instance.builder(module)
                .withImportValues(ImportValues.builder().addFunction(imported).build())
                .withMachineFactory(own -> (_, arguments) -> imported.handle().apply(own, arguments))
                .build();
        table.setRef(slot, 0, override);
    }
}
