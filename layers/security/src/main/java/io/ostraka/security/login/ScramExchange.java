package io.ostraka.security.login;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.security.user.Scram;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The server's side of one SCRAM conversation. Invalid messages throw AuthenticationFailed. One thread. */
@NullMarked
public final class ScramExchange {
    private static final int MAX_MESSAGE_CHARS = 4_096;
    private static final Pattern CLIENT_FIRST =
            Pattern.compile("([ny],(?:a=([^,]+))?,)(n=([^,]+),r=([!-+\\--~]+)(?:,.*)?)");
    private static final Pattern CLIENT_FINAL = Pattern.compile("(c=([^,]+),r=([^,]+)(?:,.*)?),p=([^,]+)");
    private static final Pattern INVALID_ESCAPE = Pattern.compile("=(?!2C|3D)");

    private final Scram scram;
    private final String header;
    private final String clientFirst;
    private final String user;
    private final String nonce;

    public ScramExchange(Scram scram, String firstMessage) {
        this(scram, firstMessage, Base64.getEncoder().encodeToString(Scram.randomBytes(24)));
    }

    ScramExchange(Scram scram, String firstMessage, String serverNonce) {
        Matcher message = parse(CLIENT_FIRST, firstMessage);
        String name = message.group(4);
        if (INVALID_ESCAPE.matcher(name).find() || (message.group(2) != null && !name.equals(message.group(2)))) {
            throw failure("invalid user name or authorization identity");
        }
        this.scram = scram;
        header = message.group(1);
        clientFirst = message.group(3);
        user = name.replace("=2C", ",").replace("=3D", "=");
        nonce = message.group(5) + serverNonce;
    }

    public String user() {
        return user;
    }

    public String mechanism() {
        return scram.mechanism();
    }

    /** Returns the server's first message. */
    public String challenge(BsonDocument credential) {
        return "r=" + nonce + ",s=" + credential.getString("salt").getValue() + ",i="
                + credential.getNumber("iterationCount").intValue();
    }

    /** Checks the client's proof, and returns the server's. */
    public String verify(String finalMessage, BsonDocument credential) {
        Matcher message = parse(CLIENT_FINAL, finalMessage);
        if (!Arrays.equals(decode(message.group(2)), header.getBytes(StandardCharsets.UTF_8))
                || !nonce.equals(message.group(3))) {
            throw failure("the nonce or channel binding does not match");
        }
        String transcript = clientFirst + "," + challenge(credential) + "," + message.group(1);
        byte[] storedKey = decode(credential.getString("storedKey").getValue());
        byte[] clientKey = scram.hmac(storedKey, transcript);
        byte[] proof = decode(message.group(4));
        if (proof.length != clientKey.length) {
            throw failure("the proof has the wrong length");
        }
        for (int i = 0; i < proof.length; i++) {
            clientKey[i] ^= proof[i];
        }
        if (!MessageDigest.isEqual(scram.hash(clientKey), storedKey)) {
            throw failure("wrong password");
        }
        return "v="
                + Base64.getEncoder()
                        .encodeToString(scram.hmac(
                                decode(credential.getString("serverKey").getValue()), transcript));
    }

    private static Matcher parse(Pattern pattern, String message) {
        Matcher matcher = pattern.matcher(message);
        if (message.length() > MAX_MESSAGE_CHARS || !matcher.matches()) {
            throw failure("malformed SCRAM message");
        }
        return matcher;
    }

    static byte[] decode(String base64) {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException invalid) {
            throw failure("invalid base64");
        }
    }

    static CommandException failure(String reason) {
        return ErrorCode.AUTHENTICATION_FAILED.because("%s", reason);
    }
}
