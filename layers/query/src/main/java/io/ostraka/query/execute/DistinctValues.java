package io.ostraka.query.execute;

import static io.ostraka.core.error.ErrorCode.DISTINCT_TOO_BIG;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.HashMap;
import java.util.Map;
import org.bson.BsonValue;

/**
 * The different values of a path, for {@code distinct}: gathered from documents on a shard, and again from the shards'
 * answers on a router. An array stands for its elements. Values come in their order. One thread.
 */
public final class DistinctValues implements AutoCloseable {
    /** Bytes the values may have together, as they are one reply. */
    private static final long BYTES_MAX = 16 << 20;

    /** A map entry with the headers of its key and value. */
    private static final long ENTRY_BYTES = 176;

    /** A value exists as a key, as itself, and in the growing reply. */
    private static final int COPIES = 2 + OperatorMemory.ENCODING_COPIES;

    private final FieldPath path;
    private final Collation collation;
    private final Map<KeyString, RawDocument> values = new HashMap<>();
    private final OperatorMemory memory;
    private long bytes;

    /** Of strings that are equal in the context's collation, the first is kept. */
    public DistinctValues(FieldPath path, RunContext context) {
        this.path = path;
        this.collation = context.collation();
        this.memory = new OperatorMemory("distinct", context);
    }

    /** Takes in the values one document has. */
    public void add(RawDocument document) {
        walk(document, 0);
    }

    /** Adds the values of another server's reply. */
    public void addReply(RawDocument reply) {
        for (RawCursor value = reply.find("values").document().cursor(); value.next(); ) {
            add(value);
        }
    }

    boolean contains(BsonValue value) {
        return values.containsKey(collation.key(value));
    }

    /** Returns {@code {values: [...]}}. */
    public RawDocument reply() {
        RawBuilder reply = new RawBuilder().openArray("values");
        int position = 0;
        for (KeyString key : values.keySet().stream().sorted().toList()) {
            reply.value(Integer.toString(position++), values.get(key).find(""));
        }
        return reply.close().build();
    }

    @Override
    public void close() {
        memory.close();
    }

    private void walk(RawDocument document, int part) {
        RawCursor found = document.find(path.part(part));
        if (found != null) {
            at(found, part);
        }
    }

    private void at(RawCursor found, int part) {
        boolean end = part == path.length() - 1;
        if (!found.isArray()) {
            if (end) {
                add(found);
            } else if (found.isDocument()) {
                walk(found.document(), part + 1);
            }
            return;
        }
        RawCursor element = found.document().cursor();
        for (int i = 0; element.next(); i++) {
            if (end) {
                add(element);
            } else if (path.index(part + 1) == i) {
                at(element, part + 1);
            } else if (element.isDocument() && path.index(part + 1) < 0) {
                walk(element.document(), part + 1);
            }
        }
    }

    private void add(RawCursor value) {
        KeyString key = KeyString.builder().add(collation.fold(value), false).build();
        if (!values.containsKey(key)) {
            bytes += value.valueSize() + 8;
            if (bytes > BYTES_MAX) {
                throw DISTINCT_TOO_BIG.because("distinct too big, 16mb cap");
            }
            memory.hold(values.size() * ENTRY_BYTES + COPIES * bytes);
            values.put(
                    key, new RawBuilder(value.valueSize() + 8).value("", value).build());
        }
    }
}
