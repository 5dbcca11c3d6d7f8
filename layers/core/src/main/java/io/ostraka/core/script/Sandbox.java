package io.ostraka.core.script;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the scripts of one request on that request's thread. They can reach nothing but their arguments and their own global
 * variables. A failure throws a {@code CommandException}. A sandbox holds only heap, so it need not be closed. Not thread-safe.
 */
@NullMarked
public interface Sandbox {
    /** Throws if the script has a syntax error. */
    void compile(Script script);

    /** Whether a script returns a truthy value with a document as {@code this} and {@code obj}. */
    boolean test(Script script, RawDocument document);

    /** Returns the <code>{k, v}</code> pairs that a script emits with a document as {@code this}. */
    BsonArray map(Script script, RawDocument document);

    BsonValue call(Script script, List<BsonValue> arguments);

    /** Calls a script with the state and each array of further arguments in turn. Each result is the next state. */
    BsonValue fold(Script script, BsonValue state, List<BsonValue> argumentArrays);
}
