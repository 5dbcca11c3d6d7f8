package io.ostraka.node.change;

import io.ostraka.core.bson.RawDocument;
import java.util.zip.CRC32C;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/**
 * What documents add up to, in any order: two sets of documents with the same sum are the same, but for an accident of one in
 * four thousand million.
 *
 * @param documents how many
 * @param bytes of all
 * @param hashes of each, added without regard to overflow
 */
public record DocumentSum(long documents, long bytes, long hashes) {
    public static final DocumentSum NONE = new DocumentSum(0, 0, 0);

    public static DocumentSum of(RawDocument document) {
        return of(document.array(), document.offset(), document.size());
    }

    static DocumentSum of(byte[] array, int offset, int size) {
        CRC32C checksum = new CRC32C();
        checksum.update(array, offset, size);
        return new DocumentSum(1, size, spread(checksum.getValue() << 32 | size));
    }

    /** Checksums are linear, and sums of them too: what differs in two documents could cancel out. The steps are those of SplitMix64 (Steele, Lea, Flood 2014). */
    private static long spread(long number) {
        long first = (number ^ number >>> 30) * 0xBF58476D1CE4E5B9L;
        long second = (first ^ first >>> 27) * 0x94D049BB133111EBL;
        return second ^ second >>> 31;
    }

    /** Reads what {@link #putInto} has put there. */
    public static DocumentSum in(BsonDocument fields) {
        return new DocumentSum(
                fields.getInt64("documents").getValue(),
                fields.getInt64("bytes").getValue(),
                fields.getInt64("hashes").getValue());
    }

    /** Puts {@code documents}, {@code bytes} and {@code hashes} into a document, and answers that. */
    public BsonDocument putInto(BsonDocument fields) {
        fields.put("documents", new BsonInt64(documents));
        fields.put("bytes", new BsonInt64(bytes));
        fields.put("hashes", new BsonInt64(hashes));
        return fields;
    }

    public DocumentSum plus(DocumentSum other) {
        return new DocumentSum(documents + other.documents, bytes + other.bytes, hashes + other.hashes);
    }

    public DocumentSum minus(DocumentSum other) {
        return new DocumentSum(documents - other.documents, bytes - other.bytes, hashes - other.hashes);
    }

    public DocumentSum negated() {
        return NONE.minus(this);
    }
}
