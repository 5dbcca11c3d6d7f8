package io.ostraka.script;

import static io.ostraka.script.JsValues.UNDEFINED;
import static io.ostraka.script.JsValues.address;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;

import io.ostraka.script.RuntimeExports.Export;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.GlobalInstance;
import run.endive.runtime.Instance;
import run.endive.runtime.Machine;
import run.endive.runtime.Memory;

/**
 * Creates, reads and calls the values of one interpreter through QuickJS's C functions, which the JIT compiles.
 *
 * <p>Methods borrow their arguments. A returned value is valid until the {@link #release} of an earlier {@link #mark}. A method that
 * can run JavaScript throws {@link ScriptThrew}; any other exception leaves the interpreter unusable. Not thread-safe.
 */
@NullMarked
final class QuickJs {
    /** The flag with which a function leaves its caller's arguments unchanged. */
    private static final int COPY_ARGUMENTS = 2;

    /** Configurable, writable and enumerable. */
    private static final int PLAIN_PROPERTY = 7;

    private static final int MIN_COLLECTED_HEAP_BYTES = 1 << 20;
    private static final int STACK_ALIGNMENT = 16;
    private static final int KIND_MASK = 3;
    private static final int SLICE_KIND = 1;
    private static final int INDIRECT_KIND = 2;

    private final Machine machine;
    private final Memory memory;
    private final GlobalInstance stackPointer;
    private final RuntimeExports exports;
    private final int context;
    private final int runtime;
    private long[] owned = new long[32];
    private int ownedCount;

    QuickJs(Instance instance, RuntimeExports exports) {
        this.exports = exports;
        machine = instance.getMachine();
        memory = instance.memory();
        stackPointer = instance.global(PinnedBuild.STACK_POINTER);
        context = exports.context();
        runtime = memory.readInt(context + PinnedBuild.CONTEXT_RUNTIME);
    }

    /**
     * Enables the cycle collector, which the build leaves off with a threshold of -1. After each run, QuickJS sets the threshold to
     * 1.5 times the heap. The collector is slow, so a small heap gets more room.
     */
    void scheduleCollection() {
        int threshold = runtime + PinnedBuild.RUNTIME_GC_THRESHOLD;
        memory.writeI32(threshold, Math.max(memory.readInt(threshold), MIN_COLLECTED_HEAP_BYTES));
    }

    long exported(Export export) {
        return exports.get(export);
    }

    int mark() {
        return ownedCount;
    }

    /** Frees the values that were returned since a mark. */
    void release(int mark) {
        while (ownedCount > mark) {
            free(owned[--ownedCount]);
        }
    }

    void releaseExcept(int mark, long value) {
        retain(value);
        release(mark);
        var _ = own(value);
    }

    /** Keeps a value until it is passed to {@link #free}, or to a C function that consumes it. */
    void retain(long value) {
        if (JsValues.isCounted(value)) {
            memory.writeI32(address(value), memory.readInt(address(value)) + 1);
        }
    }

    void free(long value) {
        if (JsValues.isCounted(value)) {
            int references = memory.readInt(address(value)) - 1;
            memory.writeI32(address(value), references);
            if (references == 0) {
                var _ = machine.call(PinnedBuild.JS_FREE_VALUE_RT, new long[] {runtime, value});
            }
        }
    }

    long newString(String text) {
        boolean wide = isWide(text);
        byte[] bytes = text.getBytes(wide ? UTF_16LE : ISO_8859_1);
        // The function allocates the string and fills it from address 0. Its content is then replaced.
        long string = own(invoke(PinnedBuild.JS_NEW_STRING8_LEN, context, 0, bytes.length));
        memory.write(address(string) + PinnedBuild.STRING_DATA, bytes);
        memory.writeI32(
                address(string) + PinnedBuild.STRING_LENGTH, text.length() | (wide ? PinnedBuild.STRING_WIDE_BIT : 0));
        return string;
    }

    private static boolean isWide(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xff) {
                return true;
            }
        }
        return false;
    }

    long newObject(Export prototype) {
        return callBuiltIn(PinnedBuild.OBJECT_CREATE, exported(prototype), UNDEFINED);
    }

    long newArray() {
        return callBuiltIn(PinnedBuild.ARRAY_OF);
    }

    long newDate(double millis) {
        long date = exported(Export.DATE);
        long top = stackPointer.getValue();
        long argv = push(JsValues.of(millis));
        return pop(top, invoke(PinnedBuild.JS_CALL_CONSTRUCTOR_INTERNAL, context, date, date, 1, argv, COPY_ARGUMENTS));
    }

    /** Gives an object its own property, without calling a setter. The object must be new, so that it cannot refuse. */
    void define(long object, long key, long value) {
        var _ = tryDefine(object, key, value);
    }

    /** Returns false if a script has made the property unconfigurable, or the object inextensible. */
    boolean tryDefine(long object, long key, long value) {
        retain(key);
        retain(value);
        int result =
                (int) invoke(PinnedBuild.JS_DEFINE_PROPERTY_VALUE_VALUE, context, object, key, value, PLAIN_PROPERTY);
        if (result < 0) {
            throw new ScriptThrew();
        }
        return result != 0;
    }

    long get(long object, long key) {
        return callBuiltIn(PinnedBuild.REFLECT_GET, object, key);
    }

    boolean has(long object, long key) {
        return JsValues.isTrue(callBuiltIn(PinnedBuild.REFLECT_HAS, object, key));
    }

    /** Returns the array of {@code Object.keys}. */
    long keys(long object) {
        long top = stackPointer.getValue();
        // The last argument selects the keys rather than the values or entries.
        return pop(top, invoke(PinnedBuild.OBJECT_KEYS, context, UNDEFINED, 1, push(object), 0));
    }

    int classId(long object) {
        return memory.readShort(address(object) + PinnedBuild.OBJECT_CLASS_ID);
    }

    double dateMillis(long date) {
        return JsValues.number(memory.readLong(address(date) + PinnedBuild.DATE_VALUE));
    }

    boolean isTruthy(long value) {
        retain(value);
        return (int) invoke(PinnedBuild.JS_TO_BOOL_FREE, context, value) != 0;
    }

    /** Converts any value to a string, and joins the parts of a concatenation. */
    long toFlatString(long value) {
        return own(invoke(PinnedBuild.JS_TO_STRING_INTERNAL, context, value, 0));
    }

    int length(long flatString) {
        return memory.readInt(address(flatString) + PinnedBuild.STRING_LENGTH) & ~PinnedBuild.STRING_WIDE_BIT;
    }

    /** Converts a value to a string and copies its first characters. An unpaired surrogate becomes U+FFFD. */
    String text(long value, int maxLength) {
        long flatString = toFlatString(value);
        int length = Math.min(length(flatString), maxLength);
        int string = address(flatString);
        int data = string + PinnedBuild.STRING_DATA;
        int characters = switch (memory.readInt(string + PinnedBuild.STRING_KIND) >> PinnedBuild.STRING_KIND_SHIFT
                & KIND_MASK) {
            case SLICE_KIND -> memory.readInt(data) + PinnedBuild.STRING_DATA + memory.readInt(data + Integer.BYTES);
            case INDIRECT_KIND -> memory.readInt(data);
            default -> data;
        };
        return (memory.readInt(string + PinnedBuild.STRING_LENGTH) & PinnedBuild.STRING_WIDE_BIT) == 0
                ? new String(memory.readBytes(characters, length), ISO_8859_1)
                : wellFormed(memory.readBytes(characters, 2 * length));
    }

    /** The JDK's decoder would also replace the character after an unpaired surrogate. */
    private static String wellFormed(byte[] utf16) {
        StringBuilder text = new StringBuilder(utf16.length / 2);
        ByteBuffer.wrap(utf16)
                .order(ByteOrder.LITTLE_ENDIAN)
                .asCharBuffer()
                .codePoints()
                .forEach(each -> text.appendCodePoint(Character.getType(each) == Character.SURROGATE ? 0xfffd : each));
        return text.toString();
    }

    long call(Export function, long... arguments) {
        return call(exported(function), UNDEFINED, arguments);
    }

    long call(long function, long receiver, long... arguments) {
        long top = stackPointer.getValue();
        long argv = push(arguments);
        return pop(
                top,
                invoke(
                        PinnedBuild.JS_CALL_INTERNAL,
                        context,
                        function,
                        receiver,
                        UNDEFINED,
                        arguments.length,
                        argv,
                        COPY_ARGUMENTS));
    }

    /** Returns an error, which the caller must throw, that a script can catch. */
    ScriptThrew error(int code, String message) {
        try {
            var _ = call(Export.FAIL, JsValues.of(code), newString(message));
        } catch (ScriptThrew e) {
            return e;
        }
        throw new IllegalStateException("fail returned");
    }

    /** Returns and clears the value for which {@link ScriptThrew} was thrown. */
    long takeThrown() {
        long thrown = memory.readLong(runtime + PinnedBuild.RUNTIME_EXCEPTION);
        memory.writeLong(runtime + PinnedBuild.RUNTIME_EXCEPTION, JsValues.UNINITIALIZED);
        return own(thrown);
    }

    private long callBuiltIn(int function, long... arguments) {
        long top = stackPointer.getValue();
        return pop(top, invoke(function, context, UNDEFINED, arguments.length, push(arguments)));
    }

    /** Puts arguments on the interpreter's stack, so that calls can nest. Returns their address. */
    private long push(long... arguments) {
        int argv = ((int) stackPointer.getValue() - arguments.length * Long.BYTES) & -STACK_ALIGNMENT;
        for (int i = 0; i < arguments.length; i++) {
            memory.writeLong(argv + i * Long.BYTES, arguments[i]);
        }
        stackPointer.setValue(argv);
        return argv;
    }

    private long pop(long top, long result) {
        stackPointer.setValue(top);
        return own(result);
    }

    private long invoke(int function, long... arguments) {
        return machine.call(function, arguments)[0];
    }

    private long own(long value) {
        if (value == JsValues.EXCEPTION) {
            throw new ScriptThrew();
        }
        if (JsValues.isCounted(value)) {
            if (ownedCount == owned.length) {
                owned = Arrays.copyOf(owned, 2 * ownedCount);
            }
            owned[ownedCount++] = value;
        }
        return value;
    }
}
