package io.ostraka.query.run;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.query.value.ValueSize;
import java.util.List;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A stream that holds a fixed amount of the memory pool until it is closed. */
@NullMarked
public final class ChargedStream implements DocumentStream {
    private static final long OPEN_PLAN_BYTES = 4 << 10;

    private static final Set<String> RANDOM =
            Set.of("$rand", "$sample", "$sampleRate", "$function", "$accumulator", "$where");

    private final DocumentStream input;
    private final List<RawDocument> stages;
    private final OperatorMemory memory;

    private ChargedStream(DocumentStream input, List<RawDocument> stages, long bytes, RunContext context) {
        this.stages = stages;
        this.input = input;
        memory = new OperatorMemory("A nested pipeline", context);
        try {
            memory.hold(bytes);
        } catch (CommandException exhausted) {
            input.close();
            throw exhausted;
        }
    }

    /** Charges a running nested pipeline for its stages and variables. Takes ownership of the stream. */
    public static DocumentStream ofPipeline(
            DocumentStream stream, List<RawDocument> stages, BsonDocument let, RunContext context) {
        return new ChargedStream(
                stream,
                stages,
                OPEN_PLAN_BYTES
                        + ParsedSize.retained(ParsedSize.of(stages))
                        + new ValueSize("let").add(let).heapBytes(),
                context);
    }

    /** Streams a listing, which stays charged to the request and then to its cursor. */
    public static DocumentStream ofListing(List<RawDocument> rows) {
        long bytes = rows.stream().mapToLong(row -> row.size() + 64L).sum();
        MemoryAccount.current().add(MemoryUse.OPERATORS, bytes);
        return DocumentStream.of(rows);
    }

    @Override
    public @Nullable RawDocument next() {
        return input.next();
    }

    @Override
    public long skip(long count) {
        return input.skip(count);
    }

    @Override
    public void close() {
        memory.close();
        input.close();
    }

    @Override
    public boolean isRandom() {
        return stages.stream().anyMatch(ChargedStream::namesRandomOperator);
    }

    /** Whether a stage or filter can give another result each time it is evaluated. */
    public static boolean namesRandomOperator(RawDocument document) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (RANDOM.contains(field.name())
                    || ((field.isDocument() || field.isArray()) && namesRandomOperator(field.document()))) {
                return true;
            }
        }
        return false;
    }
}
