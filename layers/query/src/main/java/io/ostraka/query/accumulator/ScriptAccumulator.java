package io.ostraka.query.accumulator;

import static io.ostraka.core.error.ErrorCode.location;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.script.Script;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** {@code $accumulator}. It passes its inputs in batches, because each call converts the whole state. */
@NullMarked
public final class ScriptAccumulator implements Accumulator {
    private static final long BATCH_BYTES = 256 << 10;

    /** The functions of one {@code $accumulator}. */
    public record Functions(Script init, Script accumulate, Script merge, Optional<Script> finish) {}

    private final Functions functions;
    private final BsonArray initArguments;
    private final List<BsonValue> pending = new ArrayList<>();

    /** Of the state and the pending inputs. */
    private final ValueSize size = new ValueSize("$accumulator");

    private long stateBytes;
    private @Nullable BsonValue state;

    public ScriptAccumulator(Functions functions, BsonValue initArguments) {
        if (!initArguments.isArray()) {
            throw location(4544711, "$accumulator initArgs must evaluate to an array: %s", Values.show(initArguments));
        }
        this.functions = functions;
        this.initArguments = initArguments.asArray();
        size.add(initArguments);
    }

    @Override
    public void add(BsonValue arguments) {
        if (!arguments.isArray()) {
            throw location(
                    4544712, "$accumulator accumulateArgs must evaluate to an array: %s", Values.show(arguments));
        }
        pending.add(arguments);
        // A batch grows with the state, so that appending to an array takes linear time.
        if (size.add(arguments).bytes() - stateBytes > Math.max(BATCH_BYTES, stateBytes / 4)) {
            var _ = state();
        }
    }

    private BsonValue state() {
        BsonValue current = state == null ? Scripts.sandbox().call(functions.init, initArguments) : state;
        if (!pending.isEmpty()) {
            current = Scripts.sandbox().fold(functions.accumulate, current, pending);
            pending.clear();
        }
        setState(current);
        return current;
    }

    private void setState(BsonValue next) {
        state = next;
        stateBytes = size.clear().add(initArguments).add(next).bytes();
    }

    @Override
    public BsonValue result() {
        BsonValue last = state();
        return functions
                .finish
                .map(finish -> Scripts.sandbox().call(finish, List.of(last)))
                .orElse(last);
    }

    @Override
    public BsonDocument partial() {
        return new BsonDocument("state", state());
    }

    @Override
    public void combine(BsonDocument partial) {
        BsonValue other = requireNonNull(partial.get("state"));
        setState(
                state == null && pending.isEmpty()
                        ? other
                        : Scripts.sandbox().call(functions.merge, List.of(state(), other)));
    }

    @Override
    public long bytes() {
        return size.bytes();
    }

    @Override
    public long heapBytes() {
        return size.heapBytes();
    }
}
