package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.JS_INTERPRETER_FAILURE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.script.Script;
import io.ostraka.script.RuntimeExports.Export;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One call of a {@code Sandbox} method: it passes the arguments to a script's function, and collects what that returns or emits. */
@NullMarked
final class ScriptCall {
    /** QuickJS's limit, with which the arguments also fit on its stack. */
    private static final int MAX_ARGUMENTS = 65_535;

    private static final int WRONG_EMIT_ARGUMENTS = 31220;
    private static final int TOO_MUCH_EMITTED = 31292;

    /** An emitted key or value lies in a pair, in an array. */
    private static final int EMITTED_DEPTH = 2;

    private record Emitted(BsonArray pairs, ResultReader reader) {}

    private final QuickJs js;
    private final ArgumentWriter writer;
    private final ResultMemory memory = new ResultMemory();
    private @Nullable Emitted emitted;

    ScriptCall(QuickJs js, ArgumentWriter writer) {
        this.js = js;
        this.writer = writer;
    }

    /** Returns the script's function, which lasts as long as the interpreter. */
    long compile(Script script) {
        long function = js.call(Export.DEFINE, js.newString(script.source()), writer.write(script.scope(), _ -> true));
        js.retain(function);
        return function;
    }

    boolean test(long function, RawDocument document, Predicate<String> readsField) {
        long object = writer.write(document, readsField);
        defineGlobal("fullObject", JsValues.of(true));
        defineGlobal("obj", object);
        return js.isTruthy(js.call(function, object));
    }

    BsonArray map(long function, RawDocument document, Predicate<String> readsField) {
        BsonArray pairs = new BsonArray();
        emitted = new Emitted(
                pairs,
                new ResultReader(
                        js,
                        writer,
                        memory,
                        () -> location(TOO_MUCH_EMITTED, "The values emitted for one document exceed 32 MB")));
        defineGlobal("emit", js.exported(Export.EMIT));
        var _ = js.call(function, writer.write(document, readsField));
        return pairs;
    }

    BsonValue call(long function, List<BsonValue> arguments) {
        return newReader().readResult(callWith(function, write(0, arguments)));
    }

    BsonValue fold(long function, BsonValue initial, List<BsonValue> argumentArrays) {
        int mark = js.mark();
        long state = writer.write(initial);
        for (BsonValue each : argumentArrays) {
            long[] arguments = write(1, each.asArray());
            arguments[0] = state;
            state = callWith(function, arguments);
            js.releaseExcept(mark, state);
        }
        return newReader().readResult(state);
    }

    void emit(long[] arguments) {
        if (emitted == null) {
            throw js.error(
                    JS_INTERPRETER_FAILURE.number(), "ReferenceError: emit can be called only from the map function");
        }
        if (arguments.length != 2) {
            throw js.error(WRONG_EMIT_ARGUMENTS, "emit takes 2 args");
        }
        ResultReader reader = emitted.reader;
        BsonValue key = arguments[0] == JsValues.UNDEFINED ? BsonNull.VALUE : reader.read(arguments[0], EMITTED_DEPTH);
        emitted.pairs.add(new BsonDocument("k", key).append("v", reader.read(arguments[1], EMITTED_DEPTH)));
    }

    ResultReader newReader() {
        return new ResultReader(js, writer, memory);
    }

    private void defineGlobal(String name, long value) {
        long global = js.exported(Export.GLOBAL_OBJECT);
        long key = js.newString(name);
        if (!js.tryDefine(global, key, value)) {
            var _ = js.call(Export.ASSIGN, global, key, value);
        }
    }

    private long callWith(long function, long[] arguments) {
        return js.call(function, js.newObject(Export.OBJECT_PROTOTYPE), arguments);
    }

    /** Converts arguments, and leaves room for {@code first} others before them. */
    private long[] write(int first, List<BsonValue> values) {
        if (first + values.size() > MAX_ARGUMENTS) {
            throw JS_INTERPRETER_FAILURE.because("RangeError: a function takes at most %d arguments", MAX_ARGUMENTS);
        }
        long[] arguments = new long[first + values.size()];
        int at = first;
        for (BsonValue value : values) {
            arguments[at++] = writer.write(value);
        }
        return arguments;
    }
}
