package io.ostraka.script;

import static run.endive.wasm.types.ValType.I32;
import static run.endive.wasm.types.ValType.I64;

import io.ostraka.core.check.Check;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.types.FunctionType;

/**
 * Calls {@code dispatch} of {@code runtime.js}. QuickJs4J exports only the evaluation of a whole module, which is slow and leaks, so
 * this calls QuickJS's {@code JS_CallInternal}. No other class depends on the layout of the pinned build.
 *
 * @param index the WebAssembly function index of {@code JS_CallInternal}
 * @param context the address of the {@code JSContext}
 * @param function the {@code JSValue} of {@code dispatch}
 */
@NullMarked
record EntryPoint(int index, int context, long function) {
    private static final FunctionType CALL_INTERNAL =
            FunctionType.of(List.of(I32, I64, I64, I64, I32, I32, I32), List.of(I64));

    /** {@code runtime.js} keeps an array of these two integers, {@code dispatch} and a built-in function. */
    private static final long[] MARKER = {0x4f535452, 0x414b4121};

    /** Where a built-in function's object holds its context. */
    private static final int REALM_OFFSET = 32;

    // A JSValue has its tag in the upper half.
    private static final int OBJECT_TAG = -1;
    private static final int INT_TAG = 0;
    private static final long UNDEFINED = 3L << Integer.SIZE;

    static EntryPoint find(Instance instance) {
        int[] indexes = IntStream.range(0, instance.functionCount())
                .filter(each -> instance.type(instance.functionType(each)).equals(CALL_INTERNAL))
                .toArray();
        Check.that(indexes.length == 1, "only JS_CallInternal has its signature");
        Memory memory = instance.memory();
        // The stack, which lies below the heap, can hold stale copies.
        for (int at = stackBytes(instance); ; at += Long.BYTES) {
            if (memory.readLong(at) == MARKER[0] && memory.readLong(at + Long.BYTES) == MARKER[1]) {
                long function = memory.readLong(at + 2 * Long.BYTES);
                long builtIn = memory.readLong(at + 3 * Long.BYTES);
                Check.that(
                        tag(function) == OBJECT_TAG && tag(builtIn) == OBJECT_TAG, "two functions follow the marker");
                return new EntryPoint(indexes[0], memory.readInt((int) builtIn + REALM_OFFSET), function);
            }
        }
    }

    /** The size of an idle interpreter's empty stack, with which its memory starts. */
    static int stackBytes(Instance instance) {
        return (int) instance.global(0).getValue();
    }

    /** Returns the integer that {@code dispatch} returns. */
    int call(Instance instance) {
        long result =
                instance.getMachine().call(index, new long[] {context, function, UNDEFINED, UNDEFINED, 0, 0, 0})[0];
        if (tag(result) != INT_TAG) {
            throw new IllegalStateException("The script's error could not be reported");
        }
        return (int) result;
    }

    private static int tag(long value) {
        return (int) (value >> Integer.SIZE);
    }
}
