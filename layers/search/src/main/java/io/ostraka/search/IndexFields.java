package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.value.Values;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import org.apache.lucene.analysis.CharacterUtils;
import org.apache.lucene.index.Term;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.Version;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The fields and terms of the Lucene documents. A change needs a new {@link #VERSION}, which rebuilds all indexes. */
@NullMarked
final class IndexFields {
    static final String VERSION = "2/" + Version.LATEST;

    /** The record's number, as a term and as a doc value. */
    static final String NUMBER = "number";

    /** The {@code _id}, which breaks ties in a sort. */
    static final String ID = "id";

    /** The shard key, after a tag that identifies its pattern. */
    static final String SHARD_KEY = "shardKey";

    /** A term for each path that is present. */
    static final String PATHS = "paths";

    /** A term for each path whose values are in the {@link OverflowFields}. */
    static final String OVERFLOW_PATHS = "overflowPaths";

    static final Term MALFORMED = new Term("malformed", "vector");
    static final Term OVERSIZED = new Term("malformed", "size");
    static final Term OVER_FIELD_LIMIT = new Term("malformed", "fields");

    // Each of the following prefixes precedes a path.
    static final String TEXT = "text:";
    static final String MULTI = "multi:";
    static final String AUTOCOMPLETE = "autocomplete:";
    static final String VECTOR = "vector:";
    static final String POINT = "point:";

    /** Exact values as KeyStrings: terms to match them, and doc values to sort and count them. */
    static final String VALUE = "value:";

    /** The strings of a {@code stringFacet}, which no normalizer changes. */
    static final String FACET = "facet:";

    /** A longer term ends in a hash, which preserves equality. */
    private static final int MAX_TERM_BYTES = 32_000;

    private IndexFields() {}

    static Term number(long number) {
        return new Term(
                NUMBER,
                new BytesRef(ByteBuffer.allocate(Long.BYTES).putLong(number).array()));
    }

    /** No path contains a zero byte. */
    static String multi(String path, String name) {
        return MULTI + path + '\0' + name;
    }

    /** Returns the field that has a path's numbers or dates as doubles, for {@code near}. */
    static String magnitude(String path, BsonValue value) {
        return (value.isDateTime() ? "date:" : "double:") + path;
    }

    static double magnitudeOf(BsonValue value) {
        return value.isDateTime() ? value.asDateTime().getValue() : Values.toDouble(value);
    }

    static BytesRef path(String path) {
        return term(path.getBytes(StandardCharsets.UTF_8));
    }

    static BytesRef value(BsonValue value) {
        return term(KeyString.of(value).bytes());
    }

    /** Applies a path's normalizer to an indexed value or to an operand. */
    static BsonValue normalized(Mappings.PathMapping mapping, BsonValue value) {
        if (!mapping.lowercase() || !value.isString()) {
            return value;
        }
        char[] chars = value.asString().getValue().toCharArray();
        CharacterUtils.toLowerCase(chars, 0, chars.length);
        return new BsonString(new String(chars));
    }

    /** Reverses {@link #value} for a string that was short enough to be kept whole. */
    static Optional<BsonValue> decodeString(BytesRef term) {
        return term.length > MAX_TERM_BYTES
                ? Optional.empty()
                : Optional.of(
                        new KeyString(bytesOf(term), new byte[0]).decode(false).getFirst());
    }

    static byte[] bytesOf(BytesRef term) {
        return Arrays.copyOfRange(term.bytes, term.offset, term.offset + term.length);
    }

    private static BytesRef term(byte[] term) {
        return new BytesRef(
                term.length <= MAX_TERM_BYTES
                        ? term
                        : ByteBuffer.allocate(MAX_TERM_BYTES + Long.BYTES)
                                .put(term, 0, MAX_TERM_BYTES)
                                .putLong(hash(term))
                                .array());
    }

    /** Identifies a collection's shard key; 0 if it has none. */
    static long keyTag(ReadableCollection collection) {
        return collection
                .ownership()
                .map(owned -> hash(RawDocument.of(owned.key().toBson()).toByteArray()))
                .orElse(0L);
    }

    static BytesRef shardKey(ReadableCollection collection, long tag, RawDocument document) {
        byte[] key = collection
                .ownership()
                .map(owned -> owned.key().keyOfStored(document))
                .orElseGet(() -> new byte[0]);
        return new BytesRef(ByteBuffer.allocate(Long.BYTES + key.length)
                .putLong(tag)
                .put(key)
                .array());
    }

    /** Decodes {@link #shardKey}. Returns null if it was stored under another key pattern. */
    static byte @Nullable [] decodeShardKey(BytesRef stored, long tag) {
        return ByteBuffer.wrap(stored.bytes).getLong(stored.offset) == tag
                ? Arrays.copyOfRange(stored.bytes, stored.offset + Long.BYTES, stored.offset + stored.length)
                : null;
    }

    static long hash(byte[] bytes) {
        return UUID.nameUUIDFromBytes(bytes).getLeastSignificantBits();
    }
}
