package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.SyncException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.SecretKeySpec;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Encrypts the {@code _id}s of zoned collections in the sync's state, which is on the target's config servers and so outside
 * every zone. The key is the random UUID of a collection in the source's {@code admin} database: every run of the tool can
 * read it, even from a read-only source, and no change event carries it to the target. Not thread-safe.
 */
@NullMarked
public final class IdCipher {
    private static final byte ENCRYPTED = BsonBinarySubType.USER_DEFINED.getValue();
    private static final String ENCRYPTED_TOKEN = "encrypted";

    private final Endpoint source;
    private final List<SecretKeySpec> keys = new ArrayList<>();

    public IdCipher(Endpoint source) {
        this.source = source;
    }

    /** Whether the collection's database has zones. A colocated collection has those of another collection. */
    static boolean isNeeded(Endpoint target, String namespace) {
        String database = namespace.substring(0, namespace.indexOf('.'));
        return hasZones(target, doc("ns", doc("$gt", database + ".", "$lt", database + "/")));
    }

    private static boolean hasZones(Endpoint target, BsonDocument filter) {
        return target.isSharded()
                && target.collection("config.tags").find(filter).first() != null;
    }

    /** Returns the encoding of positions for a target's state. A resume token contains the key of its event's document. */
    public UnaryOperator<Position> forPositions(Endpoint target) {
        return hasZones(target, doc()) ? this::encrypt : UnaryOperator.identity();
    }

    /** The time stays readable, because some steps need it without the source. */
    private Position encrypt(Position position) {
        return position.token()
                .filter(token -> !token.containsKey(ENCRYPTED_TOKEN))
                .map(token -> Position.of(doc(
                        "_data",
                        text(token, "_data").substring(0, Position.TIME_END),
                        ENCRYPTED_TOKEN,
                        encrypt(Bsons.raw(Bsons.encode(token)).toByteArray()))))
                .orElse(position);
    }

    /** Returns a stored resume token as the source gave it, whether it was encrypted or not. */
    public BsonDocument decryptToken(BsonDocument stored) {
        return stored.get(ENCRYPTED_TOKEN) instanceof BsonBinary token ? new RawBsonDocument(decrypt(token)) : stored;
    }

    /** Equal values give equal results. */
    BsonBinary encrypt(byte[] value) {
        if (keys().isEmpty()) {
            // Only an Ostraka without users has neither collection, and any client may write to it.
            new StateStore(source).setNote("key", "");
        }
        try {
            return new BsonBinary(
                    ENCRYPTED, cipher(Cipher.ENCRYPT_MODE, keys().getFirst()).doFinal(value));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the bytes of a stored value, whether it was encrypted or not. */
    byte[] decrypt(BsonBinary stored) {
        if (stored.getType() != ENCRYPTED) {
            return stored.getData();
        }
        for (SecretKeySpec key : keys()) {
            try {
                return cipher(Cipher.DECRYPT_MODE, key).doFinal(stored.getData());
            } catch (IllegalBlockSizeException _) {
                // The integrity check has failed, so the value has the other key.
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        }
        throw new SyncException("The source's admin database has been replaced since the sync started, so the stored"
                + " progress cannot be read. Run 'ostraka sync abort', and start again.");
    }

    private static Cipher cipher(int mode, SecretKeySpec key) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/KWP/NoPadding");
        cipher.init(mode, key);
        return cipher;
    }

    private List<SecretKeySpec> keys() {
        if (keys.isEmpty()) {
            source.client()
                    .getDatabase("admin")
                    .listCollections(BsonDocument.class)
                    .filter(doc("name", doc("$in", List.of("system.version", "ostraka_sync"))))
                    .map(entry -> new SecretKeySpec(
                            entry.getDocument("info").getBinary("uuid").getData(), "AES"))
                    .into(keys);
        }
        return keys;
    }
}
