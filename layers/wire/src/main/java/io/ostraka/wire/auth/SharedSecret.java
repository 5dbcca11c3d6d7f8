package io.ostraka.wire.auth;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.bson.BsonBinary;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An HMAC key. Each use has its own label, so that a proof for one purpose is useless for another. */
@NullMarked
public final class SharedSecret {
    private static final String ALGORITHM = "HmacSHA256";
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int ITERATIONS = 15_000;
    private static final int KEY_BITS = 256;

    private final SecretKeySpec key;

    SharedSecret(byte[] secret) {
        key = new SecretKeySpec(secret, ALGORITHM);
    }

    static byte[] randomBytes() {
        byte[] bytes = new byte[KEY_BITS / Byte.SIZE];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    /** Stretches a key with PBKDF2, which slows down guessing it from a recorded proof. */
    static SharedSecret derive(String key, byte[] salt) {
        try {
            return new SharedSecret(SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(key.toCharArray(), salt, ITERATIONS, KEY_BITS))
                    .getEncoded());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("PBKDF2 is unavailable", e);
        }
    }

    public byte[] clientProof(byte[] clientNonce, byte[] serverNonce) {
        return sign("client", serverNonce, clientNonce);
    }

    public byte[] serverProof(byte[] clientNonce, byte[] serverNonce) {
        return sign("server", clientNonce, serverNonce);
    }

    /** Compares a proof with a received value in constant time. */
    public static boolean matches(byte[] expected, @Nullable BsonValue received) {
        return received instanceof BsonBinary binary && MessageDigest.isEqual(expected, binary.getData());
    }

    byte[] sign(String label, byte[]... parts) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(key);
            mac.update(label.getBytes(StandardCharsets.UTF_8));
            for (byte[] part : parts) {
                mac.update(part);
            }
            return mac.doFinal();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(ALGORITHM + " is unavailable", e);
        }
    }
}
