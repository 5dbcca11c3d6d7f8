package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.search.Mappings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;
import org.apache.lucene.index.Term;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.Version;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The fields and terms of the Lucene documents. A change needs a new {@link #VERSION}, which rebuilds all indexes. */
@NullMarked
final class IndexFields {
    static final String VERSION = "1/" + Version.LATEST;

    /** The record's number, as a term and as a doc value. */
    static final String NUMBER = "number";

    /** The shard key, after a tag that identifies its pattern. */
    static final String SHARD_KEY = "shardKey";

    /** A term for each path that is present. */
    static final String PATHS = "paths";

    /** A term for each exact value: its path, then its KeyString. */
    static final String VALUES = "values";

    static final Term MALFORMED = new Term("malformed", "vector");
    static final Term OVERSIZED = new Term("malformed", "size");
    static final String VECTOR_PREFIX = "vector:";

    /** Each field costs memory, and documents can have any number of paths. Paths that share a field share only BM25 lengths. */
    private static final int DYNAMIC_TEXT_FIELDS = 509;

    /** A longer term ends in a hash, which preserves equality. */
    private static final int MAX_TERM_BYTES = 32_000;

    private IndexFields() {}

    static Term number(long number) {
        return new Term(
                NUMBER,
                new BytesRef(ByteBuffer.allocate(Long.BYTES).putLong(number).array()));
    }

    static String text(Mappings mappings, String path) {
        return mappings.isDeclared(path)
                ? "text:" + path
                : "dynamic:" + Math.floorMod(path.hashCode(), DYNAMIC_TEXT_FIELDS);
    }

    static BytesRef path(String path) {
        return term(path.getBytes(StandardCharsets.UTF_8), new byte[0]);
    }

    static BytesRef value(String path, BsonValue value) {
        return term(
                Analyzers.prefix(path).getBytes(StandardCharsets.UTF_8),
                KeyString.of(value).bytes());
    }

    private static BytesRef term(byte[] start, byte[] end) {
        byte[] term = ByteBuffer.allocate(start.length + end.length)
                .put(start)
                .put(end)
                .array();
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
