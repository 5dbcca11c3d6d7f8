package io.ostraka.script;

import io.ostraka.core.check.Check;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;

/** The values that {@code runtime.js} exports. They are never freed, and have the same address in every copy of the image. Immutable. */
@NullMarked
@SuppressWarnings("EnumOrdinal") // runtime.js lists the values in the same order.
final class RuntimeExports {
    enum Export {
        HOST,
        GLOBAL_OBJECT,
        OBJECT_PROTOTYPE,
        OBJECT_ID_PROTOTYPE,
        LONG_PROTOTYPE,
        DECIMAL_PROTOTYPE,
        DATE,
        VALUE_SYMBOL,
        ENCODE_SYMBOL,
        LENGTH_KEY,
        DEFINE,
        ASSIGN,
        REVIVE,
        ENCODE_SPECIAL,
        EMIT,
        FAIL,
        DESCRIBE
    }

    /** The exported array starts with these two integers. */
    private static final long[] MARKER = {0x4f535452, 0x414b4121};

    private final long[] values = new long[Export.values().length];
    private final int context;
    private final int hostSlot;

    /** Searches the memory of an interpreter that has evaluated {@code runtime.js}. */
    RuntimeExports(Instance instance) {
        Memory memory = instance.memory();
        // The stack, which lies below the heap, can hold stale copies.
        int at = PinnedBuild.stackBytes(instance);
        while (memory.readLong(at) != MARKER[0] || memory.readLong(at + Long.BYTES) != MARKER[1]) {
            at += Long.BYTES;
        }
        for (int i = 0; i < values.length; i++) {
            values[i] = memory.readLong(at + (MARKER.length + i) * Long.BYTES);
            Check.that(JsValues.isCounted(values[i]), "the exported values follow the marker");
        }
        int host = JsValues.address(values[Export.HOST.ordinal()]);
        Check.that(
                memory.readShort(host + PinnedBuild.OBJECT_CLASS_ID) == PinnedBuild.CLASS_C_FUNCTION,
                "host is a built-in function");
        context = memory.readInt(host + PinnedBuild.FUNCTION_CONTEXT);
        hostSlot = memory.readInt(host + PinnedBuild.FUNCTION_SLOT);
    }

    long get(Export export) {
        return values[export.ordinal()];
    }

    /** The address of the {@code JSContext}. */
    int context() {
        return context;
    }

    /** The table slot through which {@code host} of {@code types.js} is called. */
    int hostSlot() {
        return hostSlot;
    }
}
