package io.ostraka.script;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.script.Sandbox;
import io.ostraka.core.script.Script;
import io.ostraka.core.time.Ids;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Gives each script a realm of its own, so that a client's script cannot watch the arguments of a view's. Only the functions of a
 * {@code mapReduce} that has a scope share one.
 */
@NullMarked
public final class QuickJsSandbox implements Sandbox {
    /** A new realm takes about half of this. */
    private static final long BYTES_PER_REALM = 3 << 20;

    private final ScriptLimits limits;
    private final HostFunctions hostFunctions;

    /** The key of a shared realm has only the scope. Unlike the scope itself, it is cheap to hash. */
    private final SequencedMap<Script, Realm> realms = new LinkedHashMap<>();

    /**
     * Creates a sandbox whose {@code version()} returns {@code version}, and whose scripts also end when {@code check} throws. The
     * first call in this JVM loads the interpreter.
     */
    public QuickJsSandbox(Operation operation, Runnable check, Ids ids, String version) {
        limits = new ScriptLimits(operation, check);
        hostFunctions = new HostFunctions(ids, version);
    }

    @Override
    public void compile(Script script) {
        var _ = realm(script).compile(script);
    }

    @Override
    public boolean test(Script script, RawDocument document) {
        return realm(script).test(script, document);
    }

    @Override
    public BsonArray map(Script script, RawDocument document) {
        return realm(script).map(script, document);
    }

    @Override
    public BsonValue call(Script script, List<BsonValue> arguments) {
        return realm(script).call(script, arguments);
    }

    @Override
    public BsonValue fold(Script script, BsonValue state, List<BsonValue> argumentArrays) {
        return realm(script).fold(script, state, argumentArrays);
    }

    private Realm realm(Script script) {
        Script key = script.scope().isEmpty() ? script : new Script("", script.scope());
        Realm realm = realms.get(key);
        if (realm == null) {
            // Scripts are called in turn, so evicting the newest realm keeps the others in use.
            if (!realms.isEmpty() && (realms.size() + 1) * BYTES_PER_REALM > limits.maxBytes()) {
                realms.pollLastEntry().getValue().discard();
            }
            realm = new Realm(limits, hostFunctions);
            realms.put(key, realm);
        }
        return realm;
    }
}
