package io.ostraka.query.timeseries;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a compressed BSON column (binData subtype 7). Scalars form one {@link DeltaStream}. Documents and
 * arrays form interleaved sections: a reference document, then one stream per leaf, whose blocks appear in the order in
 * which a reader needs them. A zero byte ends a section and the column.
 */
@NullMarked
final class CompressedColumn {
    static final int SUBTYPE = 7;

    private static final int END = 0;
    private static final int DOCUMENT_WITH_OPAQUE_ARRAYS = 0xF0;
    private static final int ARRAY_ROOT = 0xF2;

    /** A part of the reference document. */
    private interface Node {
        @Nullable
        RawCursor next();
    }

    private final ColumnInput input;
    private final List<DeltaStream> leaves = new ArrayList<>();
    private DeltaStream scalars = new DeltaStream();
    private @Nullable Node section;

    CompressedColumn(byte[] bytes) {
        input = new ColumnInput(bytes);
    }

    boolean hasNext() {
        if (section != null) {
            if (leaves.getFirst().hasBufferedValue() || input.peek() != END) {
                return true;
            }
            if (leaves.stream().anyMatch(DeltaStream::hasBufferedValue)) {
                throw ColumnInput.malformed("interleaved fields differ in length");
            }
            input.readByte();
            section = null;
            leaves.clear();
            scalars = new DeltaStream();
        }
        return scalars.hasBufferedValue() || input.peek() != END;
    }

    /** Returns the next value, or null if the measurement lacks the field. Call {@link #hasNext} first. */
    @Nullable
    RawCursor next() {
        if (section == null
                && !scalars.hasBufferedValue()
                && input.peek() >= DOCUMENT_WITH_OPAQUE_ARRAYS
                && input.peek() <= ARRAY_ROOT) {
            int control = input.readByte();
            RawDocument reference =
                    input.readValue(BsonType.DOCUMENT.getValue()).document();
            section = container(reference, control == ARRAY_ROOT, control != DOCUMENT_WITH_OPAQUE_ARRAYS);
            if (leaves.isEmpty()) {
                throw ColumnInput.malformed("a reference document has no values");
            }
        }
        return section == null ? scalars.next(input) : section.next();
    }

    private Node container(RawDocument reference, boolean array, boolean intoArrays) {
        List<Map.Entry<String, Node>> children = new ArrayList<>();
        for (RawCursor field = reference.cursor(); field.next(); ) {
            boolean nested = field.isDocument() || (intoArrays && field.isArray());
            children.add(Map.entry(
                    field.name(),
                    nested ? container(field.document(), field.isArray(), intoArrays) : leaf(field.copy())));
        }
        return () -> {
            RawBuilder holder = array ? new RawBuilder().openArray("") : new RawBuilder().openDocument("");
            boolean present = children.isEmpty();
            for (Map.Entry<String, Node> child : children) {
                RawCursor value = child.getValue().next();
                if (value != null) {
                    holder.value(child.getKey(), value);
                    present = true;
                }
            }
            return present ? holder.close().build().find("") : null;
        };
    }

    private Node leaf(RawCursor reference) {
        DeltaStream stream = new DeltaStream();
        stream.reset(reference);
        leaves.add(stream);
        return () -> stream.next(input);
    }
}
