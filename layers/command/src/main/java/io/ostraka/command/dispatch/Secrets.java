package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Removes passwords and authentication messages from requests before they can be logged or listed. */
@NullMarked
public final class Secrets {
    private static final Map<String, String> FIELDS = Map.of(
            "createUser",
            "pwd",
            "updateUser",
            "pwd",
            "saslStart",
            "payload",
            "saslContinue",
            "payload",
            "hello",
            "speculativeAuthenticate",
            "isMaster",
            "speculativeAuthenticate");

    private Secrets() {}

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
