package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.Stage;
import java.util.function.BooleanSupplier;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** One document per element of an array. What is no array counts as its only element. */
final class UnwindStream implements DocumentStream {
    private static final int CHECK_INTERVAL = 64;

    private final Stage.Unwind unwind;
    private final DocumentStream input;
    private final BooleanSupplier goesOn;
    private final RunContext context;
    private final OperatorMemory memory;
    private RawDocument document;
    private RawCursor elements;
    private long position;
    private int arrayBytes;

    /** @param goesOn whether the array of the last document belongs behind that of the one before */
    UnwindStream(Stage.Unwind unwind, DocumentStream input, BooleanSupplier goesOn, RunContext context) {
        this.context = context;
        this.memory = new OperatorMemory("$unwind", context);
        this.goesOn = goesOn;
        this.unwind = unwind;
        this.input = input;
    }

    @Override
    public RawDocument next() {
        while (true) {
            if (elements != null) {
                if (elements.next()) {
                    if (position % CHECK_INTERVAL == 0) {
                        context.interruption().check();
                    }
                    return numbered(replaced(document, 0, elements), new BsonInt64(position++));
                }
                elements = null;
            }
            document = null;
            memory.close();
            document = input.next();
            if (document == null) {
                return null;
            }
            RawCursor found = unwind.path().find(document);
            arrayBytes = found == null ? 0 : found.valueSize();
            if (found == null || found.typeByte() == 0x0A || found.typeByte() == 0x06) {
                if (unwind.keepsEmpty()) {
                    return numbered(document, BsonNull.VALUE);
                }
            } else if (!found.isArray()) {
                return numbered(document, BsonNull.VALUE);
            } else if (!found.document().isEmpty()) {
                memory.hold(document.size());
                elements = found.document().cursor();
                position = goesOn.getAsBoolean() ? position : 0;
            } else if (unwind.keepsEmpty()) {
                return numbered(replaced(document, 0, null), BsonNull.VALUE);
            }
        }
    }

    /** The document with the array replaced by one element, or without it. */
    private RawDocument replaced(RawDocument level, int part, RawCursor element) {
        // Not the size of the level: each element of a large array would take as much memory as all of them.
        RawBuilder builder = new RawBuilder(level.size() - arrayBytes + (element == null ? 0 : element.valueSize()));
        FieldPath path = unwind.path();
        RawCursor field = level.cursor();
        while (field.next()) {
            if (!field.nameEquals(path.part(part))) {
                builder.element(field);
            } else if (part < path.length() - 1) {
                builder.put(path.part(part), replaced(field.document(), part + 1, element));
            } else if (element != null) {
                builder.value(path.last(), element);
            }
        }
        return builder.build().withMetadata(level.metadata());
    }

    private RawDocument numbered(RawDocument result, BsonValue index) {
        return unwind.indexField().isPresent()
                ? FieldSetter.set(result, unwind.indexField().get(), index)
                : result;
    }

    @Override
    public void close() {
        memory.close();
        input.close();
    }
}
