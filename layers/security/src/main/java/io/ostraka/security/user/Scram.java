package io.ostraka.security.user;

import com.ibm.icu.text.StringPrep;
import com.ibm.icu.text.StringPrepParseException;
import io.ostraka.core.error.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The SCRAM mechanisms (RFC 5802 and RFC 7677) and their stored credentials. */
@NullMarked
public enum Scram {
    SHA_1("SHA-1", 10_000, 16),
    SHA_256("SHA-256", 15_000, 28);

    private static final SecureRandom RANDOM = new SecureRandom();

    /** SASLprep takes quadratic time for combining marks. */
    private static final int MAX_NON_ASCII_CHARACTERS = 16_384;

    private final String digest;
    private final int defaultIterations;
    private final int saltBytes;

    Scram(String digest, int defaultIterations, int saltBytes) {
        this.digest = digest;
        this.defaultIterations = defaultIterations;
        this.saltBytes = saltBytes;
    }

    public static Optional<Scram> named(String mechanism) {
        return Stream.of(values())
                .filter(scram -> scram.mechanism().equals(mechanism))
                .findFirst();
    }

    public String mechanism() {
        return "SCRAM-" + digest;
    }

    public int defaultIterations() {
        return defaultIterations;
    }

    public static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    /** Returns the secret that a client derives its keys from. MongoDB's SCRAM-SHA-1 uses an MD5 digest in place of SASLprep. */
    public String prepare(String user, String password) {
        try {
            if (this == SHA_1) {
                return HexFormat.of()
                        .formatHex(MessageDigest.getInstance("MD5")
                                .digest((user + ":mongo:" + password).getBytes(StandardCharsets.UTF_8)));
            }
            if (password.chars().filter(character -> character > 0x7F).count() > MAX_NON_ASCII_CHARACTERS) {
                throw ErrorCode.BAD_VALUE.because(
                        "A password can have at most %d non-ASCII characters", MAX_NON_ASCII_CHARACTERS);
            }
            return StringPrep.getInstance(StringPrep.RFC4013_SASLPREP).prepare(password, StringPrep.DEFAULT);
        } catch (StringPrepParseException prohibited) {
            throw ErrorCode.location(50692, "The password contains a character that SASLprep (RFC 4013) prohibits");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns what a server stores for a user's password. Throws if the password has a character that SASLprep prohibits. */
    public BsonDocument credential(String user, String password, int iterations) {
        return credential(prepare(user, password), iterations);
    }

    /** Returns {@code {iterationCount, salt, storedKey, serverKey}} with a new salt. */
    BsonDocument credential(String secret, int iterations) {
        if (secret.isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("Password cannot be empty");
        }
        byte[] salt = randomBytes(saltBytes);
        byte[] salted = saltedPassword(secret, salt, iterations);
        return new BsonDocument("iterationCount", new BsonInt32(iterations))
                .append("salt", base64(salt))
                .append("storedKey", base64(hash(hmac(salted, "Client Key"))))
                .append("serverKey", base64(hmac(salted, "Server Key")));
    }

    byte[] saltedPassword(String secret, byte[] salt, int iterations) {
        try {
            return SecretKeyFactory.getInstance("PBKDF2With" + macName())
                    .generateSecret(new PBEKeySpec(
                            secret.toCharArray(),
                            salt,
                            iterations,
                            MessageDigest.getInstance(digest).getDigestLength() * Byte.SIZE))
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public byte[] hash(byte[] data) {
        try {
            return MessageDigest.getInstance(digest).digest(data);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public byte[] hmac(byte[] key, String message) {
        try {
            Mac mac = Mac.getInstance(macName());
            mac.init(new SecretKeySpec(key, macName()));
            return mac.doFinal(message.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private String macName() {
        return "Hmac" + digest.replace("-", "");
    }

    private static BsonString base64(byte[] bytes) {
        return new BsonString(Base64.getEncoder().encodeToString(bytes));
    }
}
