package io.ostraka.security.user;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** The client's side of SCRAM for a connection within this process, so the server's signature needs no check. */
@NullMarked
public final class PasswordLogin {
    private static final int NONCE_BYTES = 24;

    private PasswordLogin() {}

    /** Logs the connection in, or throws AuthenticationFailed. {@code hashing} runs the CPU-bound step. */
    public static void logIn(
            BiFunction<String, Bson, BsonDocument> connection,
            QualifiedName user,
            String password,
            Function<Supplier<byte[]>, byte[]> hashing) {
        BsonArray offered = connection
                .apply(
                        "admin",
                        new Document("hello", 1).append("saslSupportedMechs", user.database() + "." + user.name()))
                .getArray("saslSupportedMechs", new BsonArray());
        Scram scram = offered.getValues().equals(List.of(new BsonString(Scram.SHA_1.mechanism())))
                ? Scram.SHA_1
                : Scram.SHA_256;
        String secret = scram.prepare(user.name(), password);
        String first = "n=" + user.name().replace("=", "=3D").replace(",", "=2C") + ",r="
                + Base64.getEncoder().encodeToString(Scram.randomBytes(NONCE_BYTES));
        String challenge = exchange(
                connection,
                user,
                new Document("saslStart", 1)
                        .append("mechanism", scram.mechanism())
                        .append("options", new Document("skipEmptyExchange", true)),
                "n,," + first);
        String[] attributes = challenge.split(",", -1);
        byte[] proof = scram.hmac(
                hashing.apply(() -> scram.saltedPassword(
                        secret,
                        Base64.getDecoder().decode(attributes[1].substring(2)),
                        Integer.parseInt(attributes[2].substring(2)))),
                "Client Key");
        String last = "c=biws," + attributes[0];
        byte[] signature = scram.hmac(scram.hash(proof), first + "," + challenge + "," + last);
        for (int i = 0; i < proof.length; i++) {
            proof[i] ^= signature[i];
        }
        exchange(
                connection,
                user,
                new Document("saslContinue", 1).append("conversationId", 1),
                last + ",p=" + Base64.getEncoder().encodeToString(proof));
    }

    private static String exchange(
            BiFunction<String, Bson, BsonDocument> connection, QualifiedName user, Document command, String payload) {
        return new String(
                connection
                        .apply(user.database(), command.append("payload", payload.getBytes(StandardCharsets.UTF_8)))
                        .getBinary("payload")
                        .getData(),
                StandardCharsets.UTF_8);
    }
}
