package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.Map;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/** Removes passwords and authentication messages from requests before they can be logged or listed. */
@NullMarked
public final class Secrets {
    private static final Map<String, String> FIELDS = Map.of(
            "createUser",
            "pwd",
            "updateUser",
            "pwd",
            "_ostrakaInit",
            "credentials",
            "_ostrakaCompareKeys",
            "proofs",
            "saslStart",
            "payload",
            "saslContinue",
            "payload",
            "hello",
            "speculativeAuthenticate",
            "isMaster",
            "speculativeAuthenticate");

    private Secrets() {}

    /** Masks the password hashes in a direct write of user documents. The result is for display and must not be run. */
    public static RawDocument maskCredentials(String database, RawDocument request) {
        return database.equals("admin")
                ? appendMasked(new RawBuilder(), request).build()
                : request;
    }

    private static RawBuilder appendMasked(RawBuilder masked, RawDocument document) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (name.equals("credentials") || name.startsWith("credentials.")) {
                masked.put(name, "xxx");
            } else if (field.isDocument() || field.type() == BsonType.ARRAY) {
                appendMasked(field.isDocument() ? masked.openDocument(name) : masked.openArray(name), field.document())
                        .close();
            } else {
                masked.element(field);
            }
        }
        return masked;
    }

    public static RawDocument redact(String command, RawDocument request) {
        String secret = FIELDS.get(command);
        if (secret == null) {
            return request;
        }
        RawBuilder redacted = new RawBuilder();
        for (RawCursor field = request.cursor(); field.next(); ) {
            if (field.nameEquals(secret) || field.nameEquals("password")) {
                redacted.put(field.name(), "xxx");
            } else {
                redacted.element(field);
            }
        }
        return redacted.build();
    }
}
