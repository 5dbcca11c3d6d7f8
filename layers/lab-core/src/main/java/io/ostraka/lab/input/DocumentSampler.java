package io.ostraka.lab.input;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBinary;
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

    private final Reservoir<SampledDocument> reservoir;
    private final Map<String, String> unusable = new TreeMap<>();

    public DocumentSampler(int size) {
        reservoir = new Reservoir<>(size, MAX_BYTES);
    }

    /** Counts the next document and returns true if it is not needed for the sample. */
    boolean trySkip() {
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

    public long seen() {
        return reservoir.seen();
    }

    public Sample finish(String source, long total, boolean naturalOrder) {
        List<SampledDocument> documents = reservoir.values();
        if (documents.size() < 2) {
            throw new LabException(
                    source + " has " + (documents.isEmpty() ? "no readable documents" : "only one document")
                            + "; the lab needs at least two, and thousands for reliable advice");
        }
        return new Sample(documents, total, unusable, naturalOrder);
    }

    /** Empties arrays, and replaces the tail of a long value with a hash so that distinct values stay distinct. */
    private RawDocument reduce(RawDocument document, String prefix) {
        RawBuilder reduced = new RawBuilder(128);
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.isDocument()) {
                reduced.put(field.name(), reduce(field.document(), prefix + field.name() + "."));
            } else if (field.isArray() || field.type() == BsonType.REGULAR_EXPRESSION) {
                if (unusable.size() < MAX_UNUSABLE_PATHS) {
                    unusable.putIfAbsent(prefix + field.name(), field.isArray() ? "an array" : "a regular expression");
                }
                reduced.put(field.name(), new BsonArray());
            } else if (field.valueSize() > MAX_VALUE_LENGTH) {
                reduced.put(field.name(), shorten(field.value()));
            } else {
                reduced.element(field);
            }
        }
        return reduced.build();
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
