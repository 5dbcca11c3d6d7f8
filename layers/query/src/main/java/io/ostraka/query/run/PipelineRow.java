package io.ostraka.query.run;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.EncodedValue;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A stored document and the changes that stages have made to its top-level fields. It scans the document at most once
 * to read fields, and only as far as needed. Not thread-safe.
 */
@NullMarked
public final class PipelineRow {
    /** The cursor, the change and the references that a row can hold for each slot. */
    private static final int SLOT_HEAP_BYTES = 128;

    /** The ratio of heap size to estimated size for an array of empty documents, which is the worst case. */
    private static final int DECODED_GROWTH = 10;

    /** Appends a field to a builder's open document. */
    public interface FieldWriter {
        void write(RawBuilder out, String name);
    }

    /** The new value of a field, in one form or both. */
    private static final class Change {
        private static final Change REMOVED = new Change(null, null, 0, 0, false);

        private @Nullable RawCursor encoded;
        private @Nullable BsonValue decoded;
        private @Nullable FieldWriter writer;

        /** The estimated size of the encoded field. */
        private final long bytes;

        /** Orders the fields that are appended. */
        private final int sequence;

        /** Whether it takes the position of the stored field, if there is one. */
        private final boolean inPlace;

        private Change(
                @Nullable RawCursor encoded, @Nullable BsonValue decoded, long bytes, int sequence, boolean inPlace) {
            this.bytes = bytes;
            this.encoded = encoded;
            this.decoded = decoded;
            this.sequence = sequence;
            this.inPlace = inPlace;
        }

        private void writeTo(RawBuilder out, String name) {
            if (encoded != null) {
                out.value(name, encoded);
            } else if (decoded != null) {
                out.put(name, decoded);
            } else if (writer != null) {
                writer.write(out, name);
            }
        }
    }

    private final Slots slots;

    // Copies of a row share the document and everything that was read from it.
    private final RawDocument stored;
    private final RawCursor scan;
    private final @Nullable RawCursor[] found;
    private @Nullable BsonValue @Nullable [] decoded;

    private @Nullable Change @Nullable [] changes;
    private boolean dropsOthers;
    private int nextSequence;
    private long addedBytes;

    /** Whether other rows carry the same large values, as after {@code $unwind}. Copying those for each row would take quadratic time. */
    private boolean sharesValues;

    /** The large values of a computed document that have no slot. The stored document has nulls in their places. */
    private Map<String, Change> carried = Map.of();

    /** Whether the stored document was built for this row and its copies, by {@link #sharing}. */
    private boolean computed;

    /** The view of all fields, until the next change. */
    private @Nullable BsonValue whole;

    public PipelineRow(Slots slots, RawDocument stored) {
        this.slots = slots;
        this.stored = stored;
        scan = stored.cursor();
        found = new RawCursor[slots.count()];
    }

    /** Creates a row that can be changed independently. It copies no field. */
    public PipelineRow(PipelineRow other) {
        slots = other.slots;
        stored = other.stored;
        scan = other.scan;
        found = other.found;
        decoded = other.decoded();
        changes = other.changes == null ? null : other.changes.clone();
        dropsOthers = other.dropsOthers;
        nextSequence = other.nextSequence;
        addedBytes = other.addedBytes;
        carried = other.carried;
        computed = other.computed;

        sharesValues = true;
    }

    /** Returns a row for a decoded document, without encoding its large values. */
    public static PipelineRow sharing(Slots slots, BsonDocument document, RawDocument metadata) {
        RawBuilder small = new RawBuilder();
        Map<String, Change> large = new HashMap<>();
        for (Map.Entry<String, BsonValue> field : document.entrySet()) {
            BsonValue value = field.getValue();
            ValueSize size = new ValueSize("A computed document").add(value);
            if (size.isMostlyShared()) {
                large.put(field.getKey(), new Change(null, value, size.heapBytes(), 0, true));
            }
            small.put(field.getKey(), size.isMostlyShared() ? BsonNull.VALUE : value);
        }
        PipelineRow row = new PipelineRow(slots, small.build().withMetadata(metadata));
        row.sharesValues = true;

        row.computed = true;
        row.carried = new HashMap<>();
        var _ = row.changes();
        large.forEach((name, change) -> {
            int slot = slots.find(name);
            if (slot >= 0) {
                row.set(slot, requireNonNull(change.decoded), change.bytes);
            } else {
                row.carried.put(name, change);
                row.addedBytes += change.bytes;
            }
        });
        return row;
    }

    /** Returns a row for a subdocument of this one. */
    public PipelineRow below(Slots inner, RawDocument document) {
        PipelineRow row = new PipelineRow(inner, document);
        row.sharesValues = sharesValues;
        return row;
    }

    public boolean sharesValues() {
        return sharesValues;
    }

    public RawDocument metadata() {
        return stored.metadata();
    }

    /** Estimates the bytes that the row keeps alive, which include those of replaced and removed fields. */
    public long size() {
        return stored.size() + addedBytes;
    }

    /** Estimates the arrays that this row and one copy of it have for all slots of the pipeline, used or not. */
    public long slotArrayBytes() {
        return 4L * Integer.BYTES * found.length;
    }

    /** Estimates the heap that the row occupies, which includes its slots and its computed values. */
    public long heapBytes() {
        long bytes = size() + metadata().size() + (long) SLOT_HEAP_BYTES * found.length;
        for (int slot = 0; slot < found.length; slot++) {
            Change change = changeOf(slot);
            if (change != null && change.decoded != null && !(change.decoded instanceof EncodedValue)) {
                bytes += sharesValues ? heapBytesBeside(change.decoded, null, _ -> {}) : DECODED_GROWTH * change.bytes;
            }
        }
        return bytes;
    }

    /**
     * Like {@link #heapBytes}, but without what an earlier row of the same unwound document keeps alive too.
     *
     * @param buffers receives the byte arrays that the row's own values keep alive, which can be much larger than those values
     */
    @SuppressWarnings("ReferenceEquality")
    long heapBytesBeside(@Nullable PipelineRow earlier, Consumer<byte[]> buffers) {
        if (earlier == null || (earlier.stored != stored && !computed)) {
            return heapBytes();
        }
        Consumer<byte[]> own = buffer -> {
            if (buffer != stored.array()) {
                buffers.accept(buffer);
            }
        };
        long bytes = (long) SLOT_HEAP_BYTES * found.length;
        if (earlier.stored != stored) {
            bytes += stored.sizeWithMetadata();
            for (Map.Entry<String, Change> field : carried.entrySet()) {
                Change other = earlier.carried.get(field.getKey());
                BsonValue value = requireNonNull(field.getValue().decoded);
                bytes += SLOT_HEAP_BYTES + heapBytesBeside(value, other == null ? null : other.decoded, own);
            }
        }
        for (int slot = 0; slot < found.length; slot++) {
            Change change = changeOf(slot);
            if (change == null || change == earlier.changeOf(slot)) {
                continue;
            }
            if (change.encoded != null) {
                bytes += change.bytes;
                own.accept(change.encoded.array());
                if (change.decoded != null) {
                    Views.forEachBuffer(change.decoded, own);
                }
            } else if (change.decoded != null) {
                bytes += heapBytesBeside(change.decoded, earlier.get(slot), own);
            }
        }
        return bytes;
    }

    @SuppressWarnings("ReferenceEquality")
    private static long heapBytesBeside(BsonValue value, @Nullable BsonValue earlier, Consumer<byte[]> buffers) {
        if (value == earlier) {
            return 0;
        }
        if (value instanceof EncodedValue
                || !(value instanceof BsonDocument fields)
                || !(earlier instanceof BsonDocument other)) {
            Views.forEachBuffer(value, buffers);
            return new ValueSize("A computed document").add(value).heapBytes();
        }
        long bytes = 0;
        for (Map.Entry<String, BsonValue> field : fields.entrySet()) {
            bytes += SLOT_HEAP_BYTES + heapBytesBeside(field.getValue(), other.get(field.getKey()), buffers);
        }
        return bytes;
    }

    /** Returns a field in encoded form, or null if it is absent. The caller must not move the cursor. */
    public @Nullable RawCursor find(int slot) {
        Change change = changeOf(slot);
        if (change != null) {
            if (change.encoded == null && change.decoded != null) {
                change.encoded = RawCursor.of(change.decoded);
            }
            return change.encoded;
        }
        while (found[slot] == null && scan.next()) {
            int passed = slots.find(scan);
            if (passed >= 0 && found[passed] == null) {
                found[passed] = scan.copy();
            }
        }
        return found[slot];
    }

    /** Like {@link #find(int)} for the field that a path starts with, but a computed document may have only the fields on that path. */
    public @Nullable RawCursor find(int slot, FieldPath path) {
        Change change = changeOf(slot);
        if (change == null
                || change.encoded != null
                || change.bytes < Views.LARGE_BYTES
                || path.length() == 1
                || !(change.decoded instanceof BsonDocument document)) {
            return find(slot);
        }
        RawBuilder out = new RawBuilder().openDocument("");
        writePath(out, document, path, 1);
        return out.buildValue();
    }

    private static void writePath(RawBuilder out, BsonDocument level, FieldPath path, int part) {
        String name = path.part(part);
        BsonValue next = level.get(name);
        if (next instanceof BsonDocument inner && part < path.length() - 1) {
            writePath(out.openDocument(name), inner, path, part + 1);
        } else if (next != null && level instanceof EncodedValue view) {
            out.element(view.raw().find(name));
        } else if (next != null) {
            out.put(name, next);
        }
    }

    /** Estimates the encoded size of a field's value. */
    public long sizeOf(int slot) {
        Change change = changeOf(slot);
        if (change != null) {
            return change.bytes;
        }
        RawCursor field = find(slot);
        return field == null ? 0 : field.valueSize();
    }

    /** Returns a field's value, which may be missing. Documents and arrays are {@link Views}. */
    public BsonValue get(int slot) {
        Change change = changeOf(slot);
        if (change != null) {
            if (change.decoded == null && change.encoded != null) {
                change.decoded = Views.of(change.encoded);
            }
            return change.decoded == null ? Values.MISSING : change.decoded;
        }
        BsonValue value = decoded()[slot];
        if (value == null) {
            RawCursor field = find(slot);
            value = field == null ? Values.MISSING : Views.of(field);
            decoded()[slot] = value;
        }
        return value;
    }

    /** Whether a stage has computed the field, so that {@link #find} would have to encode it. */
    public boolean isDecoded(int slot) {
        Change change = changeOf(slot);
        return change != null && change.encoded == null;
    }

    /** Returns the whole document, which must not be changed. A changed row is encoded, unless it shares large values. */
    public BsonValue whole() {
        if (whole == null && sharesValues && size() >= Views.LARGE_BYTES) {
            whole = decodeFields();
        }
        if (whole == null) {
            whole = Views.of(encode());
        }
        return whole;
    }

    /** Returns the fields in the order of {@link #writeTo}, or null if they must be encoded. */
    private @Nullable BsonDocument decodeFields() {
        @Nullable BsonValue[] values = decoded();
        if (values[found.length] == null) {
            values[found.length] = Views.of(stored);
        }
        BsonDocument base = requireNonNull(values[found.length]).asDocument();
        if (changes == null) {
            return base;
        }
        if (values[found.length + 1] == null) {
            values[found.length + 1] = Views.shallowCopy(base, addedBytes);
        }
        if (!(values[found.length + 1] instanceof BsonDocument fields)) {
            return null;
        }
        for (Change change : changes) {
            if (change != null && change.encoded != null && !Views.keepsBytes(change.encoded)) {
                return null;
            }
        }
        BsonDocument document = new BsonDocument();
        boolean[] placed = new boolean[changes.length];
        for (Map.Entry<String, BsonValue> field : fields.entrySet()) {
            int slot = slots.find(field.getKey());
            Change change = slot < 0 ? null : changeOf(slot);
            if (change == null && (slot >= 0 || !dropsOthers)) {
                Change large = carried.get(field.getKey());
                document.put(field.getKey(), large == null ? field.getValue() : requireNonNull(large.decoded));
            } else if (change != null && change.inPlace) {
                document.put(field.getKey(), get(slot));
                placed[slot] = true;
            }
        }
        for (int entry : appended(placed)) {
            if (entry > 0) {
                document.put(slots.name(entry - 1), get(entry - 1));
            }
        }
        return document;
    }

    /** The values of the slots are followed by the view of the stored document, and by its decoded fields. */
    private @Nullable BsonValue[] decoded() {
        if (decoded == null) {
            decoded = new BsonValue[found.length + 2];
        }
        return decoded;
    }

    private @Nullable Change changeOf(int slot) {
        return changes == null ? null : changes[slot];
    }

    private @Nullable Change[] changes() {
        whole = null;
        if (changes == null) {
            changes = new Change[found.length];
        }
        return changes;
    }

    /** Replaces a field, or appends it if it is absent. Nobody may move the cursor afterwards. */
    public void set(int slot, RawCursor value) {
        change(slot, value, null, value.valueSize());
    }

    /** Replaces or appends a field whose value will take about {@code bytes} when it is encoded. */
    public void set(int slot, BsonValue value, long bytes) {
        change(slot, null, value, bytes);
    }

    /** Replaces or appends a field that is computed while the row is written. Only {@link #writeTo} may read the row afterwards. */
    public void set(int slot, FieldWriter writer) {
        change(slot, null, null, 0);
        requireNonNull(changeOf(slot)).writer = writer;
    }

    @SuppressWarnings("ReferenceEquality")
    private void change(int slot, @Nullable RawCursor encoded, @Nullable BsonValue value, long bytes) {
        long size = bytes + slots.name(slot).length() + 2;
        Change old = changeOf(slot);
        changes()[slot] = old == null || old == Change.REMOVED
                ? new Change(encoded, value, size, nextSequence++, old == null)
                : new Change(encoded, value, size, old.sequence, old.inPlace);
        addedBytes += size;
    }

    public void remove(int slot) {
        changes()[slot] = Change.REMOVED;
    }

    /** Removes every field whose slot is not in the set, including those that have no slot. */
    public void retain(BitSet kept) {
        @Nullable Change[] all = changes();
        for (int slot = kept.nextClearBit(0); slot < all.length; slot = kept.nextClearBit(slot + 1)) {
            all[slot] = Change.REMOVED;
        }
        dropsOthers = true;
    }

    /** Returns the document with its metadata. */
    public RawDocument encode() {
        if (changes == null) {
            return stored;
        }
        RawBuilder out = new RawBuilder((int) Math.min(encodedSize(), OperatorMemory.STEP_BYTES));
        writeTo(out);
        return out.build().withMetadata(stored.metadata());
    }

    /** Estimates the size of the result of {@link #encode}. */
    public long encodedSize() {
        long expected = dropsOthers ? Math.min(stored.size(), 128) : stored.size();
        for (int slot = 0; slot < found.length; slot++) {
            Change change = changeOf(slot);
            RawCursor replaced = dropsOthers ? null : found[slot];
            if (change != null) {
                expected += change.bytes - (replaced == null ? 0 : replaced.elementSize());
            } else if (dropsOthers && sharesValues) {
                expected += sizeOf(slot);
            }
        }
        if (!dropsOthers) {
            for (Change large : carried.values()) {
                expected += large.bytes;
            }
        }
        return expected;
    }

    /** Returns an equal row without changes, which no longer keeps replaced and removed fields alive. */
    public PipelineRow encoded() {
        return changes == null ? this : new PipelineRow(slots, encode());
    }

    /** Appends the fields to the builder's open document. */
    public void writeTo(RawBuilder out) {
        if (changes == null) {
            out.elements(stored);
            return;
        }
        boolean[] placed = new boolean[changes.length];
        for (RawCursor field = stored.cursor(); field.next(); ) {
            int slot = slots.find(field);
            Change change = slot < 0 ? null : changes[slot];
            if (change == null) {
                Change large = carried.isEmpty() ? null : carried.get(field.name());
                if (large != null && !dropsOthers) {
                    large.writeTo(out, field.name());
                } else if (slot >= 0 || !dropsOthers) {
                    out.element(field);
                }
            } else if (change.inPlace) {
                // Each occurrence of a repeated name gets the new value.
                if (placed[slot]) {
                    checkSize(out.size(), slots.name(slot));
                }
                change.writeTo(out, slots.name(slot));
                placed[slot] = true;
            }
        }
        for (int entry : appended(placed)) {
            if (entry > 0) {
                requireNonNull(changes[entry - 1]).writeTo(out, slots.name(entry - 1));
            }
        }
    }

    /** Returns one more than the slot of each field that follows the stored ones, in order and among zeros. */
    private int[] appended(boolean[] placed) {
        int[] appended = new int[nextSequence];
        for (int slot = 0; slot < placed.length; slot++) {
            Change change = changeOf(slot);
            if (change != null
                    && !placed[slot]
                    && (change.encoded != null || change.decoded != null || change.writer != null)) {
                appended[change.sequence] = slot + 1;
            }
        }
        return appended;
    }

    /** Fails with {@code BSONObjectTooLarge} if a document is too large to pass between stages. */
    public static void checkSize(long bytes, String computedField) {
        if (bytes > ValueSize.MAX_BYTES) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "The computed field '%s' makes the document larger than %d bytes",
                    computedField, ValueSize.MAX_BYTES);
        }
    }
}
