package io.ostraka.script;

import io.ostraka.core.check.Check;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.Instance;

/**
 * The function indexes and structure offsets of QuickJS-ng 0.15.0 in QuickJs4J 0.1.1, which exports none of them. To find them in
 * another build, take a built-in function's index from the table, at the slot in its object, and follow its calls with {@code javap}.
 */
@NullMarked
final class PinnedBuild {
    private static final int FUNCTION_COUNT = 2031;

    // Internal functions.
    static final int JS_CALL_CONSTRUCTOR_INTERNAL = 491;
    static final int JS_CALL_INTERNAL = 492;
    static final int JS_FREE_VALUE_RT = 494;
    static final int JS_NEW_STRING8_LEN = 617;
    static final int JS_TO_STRING_INTERNAL = 629;
    static final int JS_DEFINE_PROPERTY_VALUE_VALUE = 647;
    static final int JS_TO_BOOL_FREE = 661;

    // Built-in functions.
    static final int OBJECT_KEYS = 1061;
    static final int OBJECT_CREATE = 1239;
    static final int ARRAY_OF = 1292;
    static final int REFLECT_GET = 1413;
    static final int REFLECT_HAS = 1414;

    /** The table slot of {@code js_malloc_usable_size}. */
    static final int USABLE_SIZE_SLOT = 383;

    /** The global variable that holds the stack pointer. The stack starts at address 0 and grows towards it. */
    static final int STACK_POINTER = 0;

    static final int CONTEXT_RUNTIME = 16;
    static final int RUNTIME_GC_THRESHOLD = 116;
    static final int RUNTIME_EXCEPTION = 136;

    static final int OBJECT_CLASS_ID = 6;
    static final int FUNCTION_CONTEXT = 32;
    static final int FUNCTION_SLOT = 36;
    static final int DATE_VALUE = 32;

    /** The length, with {@link #STRING_WIDE_BIT} if each character takes two bytes. */
    static final int STRING_LENGTH = 4;

    static final int STRING_WIDE_BIT = 1 << 31;
    static final int STRING_KIND = 8;
    static final int STRING_KIND_SHIFT = 28;
    static final int STRING_DATA = 20;

    static final int CLASS_OBJECT = 1;
    static final int CLASS_ARRAY = 2;
    static final int CLASS_DATE = 10;
    static final int CLASS_C_FUNCTION = 12;

    private PinnedBuild() {}

    static void check(Instance instance) {
        Check.that(instance.functionCount() == FUNCTION_COUNT, "QuickJs4J has the pinned version");
    }

    /** The size of an idle interpreter's empty stack, after which its data starts. */
    static int stackBytes(Instance instance) {
        return (int) instance.global(STACK_POINTER).getValue();
    }

    /** Returns the usable size of an allocated block, which the allocator keeps in the word before it, beside three flags. */
    static int usableSize(Instance instance, int address) {
        return address == 0 ? 0 : (instance.memory().readInt(address - Integer.BYTES) & ~7) - Integer.BYTES;
    }
}
