package io.ostraka.query.run;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries a join's intermediate documents, which can be larger than a reply, from a shard to a router. An instance reassembles
 * those of one stream. Not thread-safe.
 */
@NullMarked
public final class DocumentFragments implements AutoCloseable {
    private static final String BYTES = "$ostrakaFragment";
    private static final String TOTAL = "total";
    private static final int MAX_WHOLE_BYTES = 16 << 20;
    private static final int FRAGMENT_BYTES = 1 << 20;

    private final OperatorMemory memory;
    private @Nullable ByteBuffer partial;

    public DocumentFragments(RunContext context) {
        memory = new OperatorMemory("Receiving a joined document", context);
    }

    /** Replaces each document that is too large, or that looks like a fragment, with fragments. Owns {@code input}. */
    public static DocumentStream split(DocumentStream input, RunContext context) {
        OperatorMemory held = new OperatorMemory("Sending a joined document", context);
        return new DocumentStream() {
            private @Nullable RawDocument large;
            private int sent;

            @Override
            public @Nullable RawDocument next() {
                RawDocument document = large == null ? input.next() : large;
                if (document == null || (document.size() <= MAX_WHOLE_BYTES && !isFragment(document))) {
                    return document;
                }
                int end = Math.min(document.size(), sent + FRAGMENT_BYTES);
                byte[] bytes = Arrays.copyOfRange(document.array(), document.offset() + sent, document.offset() + end);
                boolean last = end == document.size();
                held.hold(last ? 0 : document.size());
                large = last ? null : document;
                sent = last ? 0 : end;
                return new RawBuilder()
                        .put(BYTES, new BsonBinary(bytes))
                        .put(TOTAL, document.size())
                        .build();
            }

            @Override
            public void close() {
                held.close();
                input.close();
            }
        };
    }

    /** Returns the document that {@code received} is or completes, or null if more fragments follow. */
    public @Nullable RawDocument add(RawDocument received) {
        if (!isFragment(received)) {
            memory.hold(0);
            return received;
        }
        if (partial == null) {
            int total = received.find(TOTAL).int32();
            memory.hold(total);
            partial = ByteBuffer.allocate(total);
        }
        if (partial.put(received.get(BYTES).asBinary().getData()).hasRemaining()) {
            return null;
        }
        byte[] whole = partial.array();
        partial = null;
        var _ = BsonCheck.document(whole, 0, whole.length);
        return RawDocument.of(whole);
    }

    private static boolean isFragment(RawDocument document) {
        return BYTES.equals(document.firstName());
    }

    @Override
    public void close() {
        memory.close();
    }
}
