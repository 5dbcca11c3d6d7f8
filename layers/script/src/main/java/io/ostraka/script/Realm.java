package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.JS_INTERPRETER_FAILURE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.script.Script;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One set of global variables, with the functions that share it. It starts afresh after a script was stopped. Not thread-safe. */
@NullMarked
final class Realm implements Interpreter.Host {
    /** The operations of {@code runtime.js}. */
    enum Call {
        COMPILE,
        TEST,
        MAP,
        CALL,
        FOLD
    }

    /** A compiled script. */
    record Function(int number, Predicate<String> readsField) {}

    // The outcomes of dispatch in runtime.js.
    private static final int TRUE = 1;
    private static final int FAILED = 2;

    /** The codes of the global functions. A script must not forge others, which could make a router or driver retry. */
    private static final Set<String> ERROR_CODES =
            Set.of("2", "8", "10232", "10261", "10270", "10430", "10448", "17279", "31220", "31292");

    private final ScriptLimits limits;
    private final HostFunctions hostFunctions;
    private final Map<Script, Function> functions = new HashMap<>();
    private @Nullable Interpreter interpreter;
    private long reservedBytes;
    private int lastTested = -1;

    // The running call.
    private String request = "";
    private Map<Integer, RawDocument> originals = Map.of();
    private String reply = "";

    Realm(ScriptLimits limits, HostFunctions hostFunctions) {
        this.limits = limits;
        this.hostFunctions = hostFunctions;
    }

    Function compile(Script script) {
        Function function = functions.get(script);
        if (function == null) {
            function = new Function(
                    functions.size(),
                    FieldsUsed.of(script.source())
                            .<Predicate<String>>map(fields -> fields::contains)
                            .orElse(_ -> true));
            ArgumentWriter call = new ArgumentWriter(Call.COMPILE, function.number)
                    .add(new BsonString(script.source()))
                    .add(script.scope(), _ -> true);
            var _ = run(call.finish(), Map.of());
            functions.put(script, function);
        }
        return function;
    }

    /** Runs a call that returns a value. */
    BsonValue evaluate(ArgumentWriter call) {
        var _ = run(call.finish(), call.originals());
        try {
            return ResultReader.read(takeReply(), call.originals());
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            throw JS_INTERPRETER_FAILURE.because("A script returned a value that is not valid BSON");
        }
    }

    /** Tests a document. Most of the time goes to the interpreter's main loop, which a repeated test largely avoids. */
    boolean test(Script script, RawDocument document) {
        Function function = compile(script);
        ArgumentWriter call = new ArgumentWriter(Call.TEST, function.number).add(document, function.readsField);
        boolean repeats = function.number == lastTested && call.isPlain();
        lastTested = function.number;
        return run(repeats ? call.onlyArgument() : call.finish(), Map.of());
    }

    private boolean run(String json, Map<Integer, RawDocument> documents) {
        request = json;
        originals = documents;
        int outcome = dispatch();
        originals = Map.of();
        if (outcome != FAILED) {
            return outcome == TRUE;
        }
        String[] error = takeReply().split(";", 2);
        throw ErrorCode.location(
                ERROR_CODES.contains(error[0]) ? Integer.parseInt(error[0]) : JS_INTERPRETER_FAILURE.number(),
                "%s",
                error[error.length - 1]);
    }

    private String takeReply() {
        String taken = reply;
        reply = "";
        return taken;
    }

    private int dispatch() {
        InterpreterImage image = InterpreterImage.get();
        boolean returned = false;
        try {
            limits.startCall();
            if (interpreter == null) {
                interpreter = image.newInterpreter(this);
            }
            int outcome = image.entryPoint().call(interpreter.instance());
            returned = true;
            return outcome;
        } catch (CommandException e) {
            throw e;
        } catch (RuntimeException | StackOverflowError e) {
            limits.check();
            throw isStackOverflow(e)
                    ? JS_INTERPRETER_FAILURE.because("InternalError: too much recursion")
                    : JS_INTERPRETER_FAILURE.because("The JavaScript interpreter failed: %s", e.getMessage());
        } finally {
            if (!returned) {
                discard();
            }
        }
    }

    /** The interpreter overflows either the thread's stack, or its own and then leaves its memory. */
    private static boolean isStackOverflow(Throwable failure) {
        return failure instanceof StackOverflowError
                || failure.getCause() instanceof StackOverflowError
                || String.valueOf(failure.getMessage()).startsWith("out of bounds memory access");
    }

    void discard() {
        interpreter = null;
        functions.clear();
        lastTested = -1;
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
    public String call(String name, String argument) {
        String answer = "ok";
        switch (name) {
            case "request" -> {
                answer = request;
                request = "";
            }
            case "reply" -> reply = argument;
            case "sleep" -> limits.sleep(Double.parseDouble(argument));
            default -> answer = hostFunctions.call(name, argument, originals);
        }
        return answer;
    }
}
