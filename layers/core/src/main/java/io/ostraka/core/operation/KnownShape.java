package io.ostraka.core.operation;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.check.CheckedMode;
import java.io.BufferedWriter;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.EncoderContext;
import org.bson.json.JsonWriter;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What follows from a query shape alone: its hash and its text. They are computed once, and kept for the shapes that were seen last.
 * An entry depends only on its key, so it never becomes outdated. Thread-safe.
 */
@NullMarked
final class KnownShape {
    /** The length to which the text is shortened. */
    static final int MAX_TEXT_LENGTH = 300;

    // Together these limit the cache to about three megabytes.
    private static final int SLOTS = 1 << 10;
    private static final int MAX_KEY_BYTES = 2 << 10;

    private static final AtomicReferenceArray<@Nullable KnownShape> CACHE = new AtomicReferenceArray<>(SLOTS);

    /** The database, the command with its target, and the masked parts. */
    private final byte[] key;

    private volatile @Nullable String hash;
    private volatile @Nullable String text;

    private KnownShape(RawDocument key) {
        this.key = key.toByteArray();
    }

    /** Returns the entry for a key of the form <code>{db: name, command: target, parts...}</code>. */
    static KnownShape of(RawDocument key) {
        if (key.size() > MAX_KEY_BYTES) {
            return new KnownShape(key);
        }
        int code = key.hashCode();
        int slot = (code ^ (code >>> Short.SIZE)) & (SLOTS - 1);
        KnownShape known = CACHE.get(slot);
        if (known == null || !RawDocument.of(known.key).equals(key)) {
            known = new KnownShape(key);
            CACHE.set(slot, known);
        } else if (CheckedMode.ENABLED && known.hash != null) {
            Check.that(known.hash.equals(new KnownShape(key).hash()), "a cached shape has the hash of its request");
        }
        return known;
    }

    /** Returns the value of {@code debugQueryShape}. */
    BsonDocument document() {
        RawCursor field = RawDocument.of(key).cursor();
        field.next();
        BsonDocument namespace = new BsonDocument("db", field.value());
        field.next();
        if (!field.isDocument()) {
            namespace.put("coll", field.value());
        }
        BsonDocument shape = new BsonDocument("cmdNs", namespace).append("command", new BsonString(field.name()));
        shape.putAll(parts());
        return shape;
    }

    private BsonDocument parts() {
        RawCursor field = RawDocument.of(key).cursor();
        field.next();
        field.next();
        BsonDocument parts = new BsonDocument();
        while (field.next()) {
            // A write calls its filter q, and a count calls it query.
            boolean filter = field.nameEquals("q")
                    || (field.nameEquals("query") && RawDocument.of(key).find("distinct") == null);
            parts.put(filter ? "filter" : field.name(), decode(field));
        }
        return parts;
    }

    /** The last of several fields with one name counts, as it did for the hashes that query settings have stored. */
    static BsonValue decode(RawCursor masked) {
        if (!masked.isDocument() && !masked.isArray()) {
            return masked.value();
        }
        BsonValue container = masked.isArray() ? new BsonArray() : new BsonDocument();
        for (RawCursor child = masked.document().cursor(); child.next(); ) {
            if (container instanceof BsonArray elements) {
                elements.add(decode(child));
            } else {
                container.asDocument().put(child.name(), decode(child));
            }
        }
        return container;
    }

    String text(int maxLength) {
        String known = maxLength == MAX_TEXT_LENGTH ? text : null;
        if (known == null) {
            known = ShapeText.of(parts(), maxLength);
            if (maxLength == MAX_TEXT_LENGTH) {
                text = known;
            }
        }
        return known;
    }

    String hash() {
        String known = hash;
        if (known == null) {
            known = digest(document());
            hash = known;
        }
        return known;
    }

    private static String digest(BsonDocument shape) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            // The JSON of long field names may not fit in the heap.
            JsonWriter json = new JsonWriter(new BufferedWriter(
                    new OutputStreamWriter(
                            new DigestOutputStream(OutputStream.nullOutputStream(), digest), StandardCharsets.UTF_8),
                    256));
            new BsonDocumentCodec().encode(json, shape, EncoderContext.builder().build());
            json.flush();
            return HexFormat.of().withUpperCase().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every JDK has SHA-256", e);
        }
    }
}
