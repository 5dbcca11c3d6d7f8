package io.ostraka.query.join;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.FieldSetter;
import java.util.function.Function;

/**
 * Documents with what belongs to them in another collection, part by part: each comes as often as it has parts, with an array
 * of one of them; at least once. For who takes the arrays apart again.
 */
public final class ChunkedJoin implements DocumentStream {
    /** Bytes after which a part is full. */
    private static final int PART_BYTES = 1 << 20;

    private final FieldPath as;
    private final Function<RawDocument, DocumentStream> join;
    private final DocumentStream held;
    private final DocumentStream input;
    private final RunContext context;
    private RawDocument document;
    private DocumentStream matches;
    private boolean goesOn;

    /**
     * @param join what belongs to a document
     * @param held closed at the end, and closes the input
     */
    public ChunkedJoin(
            FieldPath as,
            Function<RawDocument, DocumentStream> join,
            DocumentStream held,
            DocumentStream input,
            RunContext context) {
        this.as = as;
        this.join = join;
        this.held = held;
        this.input = input;
        this.context = context;
    }

    /** Whether the last document given was a further part of the one before. */
    public boolean goesOn() {
        return goesOn;
    }

    @Override
    public RawDocument next() {
        while (true) {
            context.interruption().check();
            goesOn = matches != null;
            if (!goesOn) {
                document = input.next();
                if (document == null) {
                    return null;
                }
                matches = join.apply(document);
            }
            RawBuilder part = new RawBuilder();
            int count = fill(part);
            if (count > 0 || !goesOn) {
                return FieldSetter.set(document, as, part.build());
            }
        }
    }

    private int fill(RawBuilder part) {
        int count = 0;
        while (part.size() < PART_BYTES) {
            RawDocument match = matches.next();
            if (match == null) {
                matches.close();
                matches = null;
                return count;
            }
            part.put(Integer.toString(count++), match);
        }
        return count;
    }

    @Override
    public void close() {
        try (held) {
            if (matches != null) {
                matches.close();
            }
        }
    }
}
