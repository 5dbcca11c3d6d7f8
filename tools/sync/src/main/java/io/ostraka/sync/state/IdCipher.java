package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.SyncException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.SecretKeySpec;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Encrypts the {@code _id}s of zoned collections in the sync's state, which is on the target's config servers and so outside
 * every zone. The key is the random UUID of a collection in the source's {@code admin} database: every run of the tool can
 * read it, even from a read-only source, and no change event carries it to the target. Not thread-safe.
 */
@NullMarked
final class IdCipher {
    private static final byte ENCRYPTED = BsonBinarySubType.USER_DEFINED.getValue();

    private final Endpoint source;
    private final List<SecretKeySpec> keys = new ArrayList<>();

    IdCipher(Endpoint source) {
        this.source = source;
    }

    static boolean isNeeded(Endpoint target, String namespace) {
        return target.isSharded()
                && target.collection("config.tags").find(doc("ns", namespace)).first() != null;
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
