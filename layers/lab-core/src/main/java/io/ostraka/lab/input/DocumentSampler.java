package io.ostraka.lab.input;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Samples documents in bounded memory, and records the paths that cannot be in a shard key. */
@NullMarked
public final class DocumentSampler {
    private static final long MAX_BYTES = 128L << 20;
    private static final int MAX_VALUE_LENGTH = 200;
    private static final int MAX_UNUSABLE_PATHS = 10_000;
    private static final int MAX_SCALARS = 64;
    private static final byte DETERMINISTIC_ENCRYPTION = 1;

    private final Reservoir<SampledDocument> reservoir;
    private final Map<String, String> unusable = new TreeMap<>();

    private final int size;

    public DocumentSampler(int size) {
        this(size, MAX_BYTES);
    }

    DocumentSampler(int size, long maxBytes) {
        this.size = size;
        reservoir = new Reservoir<>(size, maxBytes);
    }

    public int size() {
        return size;
    }

    /** Counts the next document and returns true if it is not needed for the sample. */
    public boolean trySkip() {
        if (reservoir.wantsNext()) {
            return false;
        }
        reservoir.skip();
        return true;
    }

    public void add(RawDocument document) {
        RawDocument reduced = reduce(document, "").compact();
        reservoir.add(new SampledDocument(reduced, document.size()), reduced.size());
    }

    /** Records an array that a multikey index shows, and returns true if no document showed it. */
    public boolean addIndexedArray(String path, String index) {
        return unusable.keySet().stream().noneMatch(known -> path.startsWith(known + "."))
                && unusable.putIfAbsent(path, "an array (according to the multikey index " + index + ")") == null;
    }

    /** Reduces a document without adding it to a sample. */
    public static SampledDocument reduced(RawDocument document) {
        return new SampledDocument(new DocumentSampler(1).reduce(document, "").compact(), document.size());
    }

    /** Returns whether a sample would keep the value unchanged. */
    static boolean isShortScalar(BsonValue value) {
        return !value.isArray()
                && !value.isDocument()
                && !value.isRegularExpression()
                && !value.isJavaScript()
                && !value.isJavaScriptWithScope()
                && shorten(value).equals(value);
    }

    /** Returns the first short scalars of a document, by path. */
    static Map<FieldPath, BsonValue> scalars(BsonDocument document) {
        Map<FieldPath, BsonValue> values = new LinkedHashMap<>();
        collectScalars(document, "", values);
        return values;
    }

    private static void collectScalars(BsonDocument document, String prefix, Map<FieldPath, BsonValue> values) {
        document.forEach((name, value) -> {
            if (name.isEmpty()
                    || (name.contains("$") && (prefix.isEmpty() || !FieldPath.isReferencePart(name)))
                    || name.startsWith(".")
                    || name.endsWith(".")
                    || name.contains("..")
                    || isTooLong(prefix, name)
                    || values.size() >= MAX_SCALARS) {
                return;
            }
            if (value.isDocument()) {
                collectScalars(value.asDocument(), prefix + name + ".", values);
            } else if (isShortScalar(value)) {
                values.put(FieldPath.of(prefix + name), value);
            }
        });
    }

    public long seen() {
        return reservoir.seen();
    }

    public Sample finish(String source, long total, boolean naturalOrder) {
        return tryFinish(total, naturalOrder).orElseThrow(() -> tooFew(source));
    }

    /** Returns the sample, unless it has fewer than two documents. */
    public Optional<Sample> tryFinish(long total, boolean naturalOrder) {
        return Optional.of(reservoir.values())
                .filter(documents -> documents.size() > 1)
                .map(documents -> new Sample(documents, total, unusable, naturalOrder, List.of(), false));
    }

    public LabException tooFew(String source) {
        return new LabException(source + " has " + (seen() == 0 ? "no documents" : "only one document")
                + "; the lab needs at least two, and thousands for reliable advice");
    }

    /** Empties arrays, and replaces the tail of a long value with a hash so that distinct values stay distinct. */
    private RawDocument reduce(RawDocument document, String prefix) {
        RawBuilder reduced = new RawBuilder(128);
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.isDocument()) {
                // Once a prefix is too long, only that fact matters.
                String path = prefix + field.name();
                String limited = path.substring(0, Math.min(path.length(), SampledDocument.MAX_PATH_LENGTH));
                reduced.put(field.name(), reduce(field.document(), limited + "."));
            } else if (field.isArray()) {
                addUnusable(reduced, prefix, field.name(), "an array");
            } else if (field.type() == BsonType.BINARY
                    && isRandomlyEncrypted(field.value().asBinary())) {
                addUnusable(reduced, prefix, field.name(), Sample.RANDOMLY_ENCRYPTED);
            } else if (field.valueSize() > MAX_VALUE_LENGTH) {
                reduced.put(field.name(), shorten(field.value()));
            } else {
                reduced.element(field);
            }
        }
        return reduced.build();
    }

    private static boolean isTooLong(String prefix, String name) {
        return prefix.length() + name.length() > SampledDocument.MAX_PATH_LENGTH;
    }

    private void addUnusable(RawBuilder reduced, String prefix, String name, String description) {
        if (isTooLong(prefix, name)) {
            return;
        }
        reduced.put(name, new BsonArray());
        if (unusable.size() < MAX_UNUSABLE_PATHS) {
            unusable.putIfAbsent(prefix + name, description);
        }
    }

    /** Such a value differs each time that it is encrypted, so no query can target it and every save changes it. */
    private static boolean isRandomlyEncrypted(BsonBinary value) {
        return value.getType() == BsonBinarySubType.ENCRYPTED.getValue()
                && value.getData().length > 0
                && value.getData()[0] != DETERMINISTIC_ENCRYPTION;
    }

    private static BsonValue shorten(BsonValue value) {
        if (value instanceof BsonString text && text.getValue().length() > MAX_VALUE_LENGTH) {
            return new BsonString(text.getValue().substring(0, MAX_VALUE_LENGTH)
                    + Integer.toHexString(text.getValue().hashCode()));
        }
        if (value instanceof BsonBinary binary && binary.getData().length > MAX_VALUE_LENGTH) {
            return new BsonBinary(ByteBuffer.allocate(MAX_VALUE_LENGTH + Integer.BYTES)
                    .put(binary.getData(), 0, MAX_VALUE_LENGTH)
                    .putInt(Arrays.hashCode(binary.getData()))
                    .array());
        }
        return value;
    }
}
