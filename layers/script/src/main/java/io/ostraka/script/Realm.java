package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.JS_INTERPRETER_FAILURE;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.script.Script;
import io.ostraka.script.RuntimeExports.Export;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One set of global variables, with the functions that share it. It starts afresh after a script was stopped. Not thread-safe. */
@NullMarked
final class Realm implements Interpreter.Host {
    record Compiled(long function, Predicate<String> readsField) {}

    /** Limits an error message, and the name of a host function. */
    private static final int MAX_TEXT_LENGTH = 4_096;

    /** The codes of the global functions. A script must not forge others, which could make a router or driver retry. */
    private static final Set<String> ERROR_CODES =
            Set.of("2", "8", "10232", "10261", "10270", "10430", "10448", "17279", "31220");

    private final ScriptLimits limits;
    private final HostFunctions hostFunctions;
    private final Map<Script, Compiled> scripts = new HashMap<>();
    private @Nullable QuickJs interpreter;
    private @Nullable ScriptCall running;
    private long reservedBytes;

    Realm(ScriptLimits limits, HostFunctions hostFunctions) {
        this.limits = limits;
        this.hostFunctions = hostFunctions;
    }

    Compiled compile(Script script) {
        Compiled compiled = scripts.get(script);
        if (compiled == null) {
            compiled = new Compiled(
                    run(call -> call.compile(script)),
                    FieldsUsed.of(script.source())
                            .<Predicate<String>>map(fields -> fields::contains)
                            .orElse(_ -> true));
            scripts.put(script, compiled);
        }
        return compiled;
    }

    boolean test(Script script, RawDocument document) {
        Compiled compiled = compile(script);
        return run(call -> call.test(compiled.function, document, compiled.readsField));
    }

    BsonArray map(Script script, RawDocument document) {
        Compiled compiled = compile(script);
        return run(call -> call.map(compiled.function, document, compiled.readsField));
    }

    BsonValue call(Script script, List<BsonValue> arguments) {
        Compiled compiled = compile(script);
        return run(call -> call.call(compiled.function, arguments));
    }

    BsonValue fold(Script script, BsonValue state, List<BsonValue> argumentArrays) {
        Compiled compiled = compile(script);
        return run(call -> call.fold(compiled.function, state, argumentArrays));
    }

    private <T> T run(Function<ScriptCall, T> work) {
        InterpreterImage image = InterpreterImage.get();
        boolean usable = false;
        try {
            limits.startCall();
            if (interpreter == null) {
                interpreter = image.newInterpreter(this);
            }
            QuickJs js = interpreter;
            js.scheduleCollection();
            ArgumentWriter writer = new ArgumentWriter(js);
            running = new ScriptCall(js, writer);
            T result;
            try {
                result = work.apply(running);
            } catch (ScriptThrew _) {
                CommandException error = takeError(js);
                releaseValues(js, writer);
                usable = true;
                throw error;
            }
            releaseValues(js, writer);
            usable = true;
            return result;
        } catch (CommandException e) {
            throw e;
        } catch (RuntimeException | StackOverflowError e) {
            limits.check();
            throw isStackOverflow(e)
                    ? JS_INTERPRETER_FAILURE.because("InternalError: too much recursion")
                    : JS_INTERPRETER_FAILURE.because("The JavaScript interpreter failed: %s", e.getMessage());
        } finally {
            running = null;
            if (!usable) {
                discard();
            }
        }
    }

    private static void releaseValues(QuickJs js, ArgumentWriter writer) {
        js.release(0);
        writer.releaseOriginals();
    }

    private static CommandException takeError(QuickJs js) {
        String[] error = js.text(js.call(Export.DESCRIBE, js.takeThrown()), MAX_TEXT_LENGTH)
                .split(";", 2);
        return ErrorCode.location(
                ERROR_CODES.contains(error[0]) ? Integer.parseInt(error[0]) : JS_INTERPRETER_FAILURE.number(),
                "%s",
                error[error.length - 1]);
    }

    /** The interpreter overflows either the thread's stack, or its own and then leaves its memory. */
    private static boolean isStackOverflow(Throwable failure) {
        return failure instanceof StackOverflowError
                || failure.getCause() instanceof StackOverflowError
                || String.valueOf(failure.getMessage()).startsWith("out of bounds memory access");
    }

    void discard() {
        interpreter = null;
        scripts.clear();
        reserve(0);
    }

    @Override
    public void check() {
        limits.check();
    }

    @Override
    public void reserve(long bytes) {
        limits.reserve(bytes - reservedBytes);
        reservedBytes = bytes;
    }

    @Override
    public long wallMillis() {
        return limits.wallMillis();
    }

    @Override
    public long call(long name, long[] arguments) {
        QuickJs js = requireNonNull(interpreter);
        int mark = js.mark();
        long answer;
        try {
            answer = answer(js, js.text(name, MAX_TEXT_LENGTH), arguments);
            js.retain(answer);
        } catch (ScriptThrew _) {
            answer = JsValues.EXCEPTION;
        }
        js.release(mark);
        return answer;
    }

    private long answer(QuickJs js, String name, long[] arguments) {
        ScriptCall call = requireNonNull(running);
        switch (name) {
            case "emit" -> call.emit(arguments);
            case "sleep" -> limits.sleep(JsValues.number(arguments[0]));
            default -> {
                try (ResultReader reader = call.newReader()) {
                    return js.newString(hostFunctions.call(name, arguments, reader));
                }
            }
        }
        return JsValues.UNDEFINED;
    }
}
