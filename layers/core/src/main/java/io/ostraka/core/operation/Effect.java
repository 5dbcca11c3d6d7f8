package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.NamespaceKind;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * A change that the audit log records, whichever command causes it.
 *
 * @param type the name of a DDL command, or another event type
 * @param subject the changed document's {@code _id} or the new name of a collection; may be empty
 */
@NullMarked
public record Effect(String type, String namespace, String subject) {
    public static final String AUTH_MUTATION = "directAuthMutation";
    public static final String CONFIG_MUTATION = "directConfigMutation";

    private static final int MAX_SUBJECT_LENGTH = 1_100;

    public Effect {
        subject = subject.substring(0, Math.min(subject.length(), MAX_SUBJECT_LENGTH));
    }

    /** Returns the effect of writing a document, if its collection holds users, roles or sharding metadata. */
    public static Optional<Effect> ofWrite(Namespace namespace, RawDocument document) {
        String name = namespace.collection();
        boolean auth =
                namespace.database().equals("admin") && (name.equals("system.users") || name.equals("system.roles"));
        boolean config = switch (NamespaceKind.of(namespace)) {
            case SHARDING, IDENTITY -> true;
            case SETTINGS -> name.equals("settings") || name.equals("tags");
            default -> false;
        };
        return auth || config
                ? Optional.of(new Effect(
                        auth ? AUTH_MUTATION : CONFIG_MUTATION,
                        namespace.toString(),
                        document.get("_id") instanceof BsonString id ? id.getValue() : ""))
                : Optional.empty();
    }

    /** Returns the effect of a DDL operation, given as its oplog entry. */
    public static Effect ofCommand(Namespace namespace, BsonDocument command) {
        return new Effect(
                command.getFirstKey(),
                command.getFirstKey().equals("dropDatabase") ? namespace.database() : namespace.toString(),
                command.get("to") instanceof BsonString to ? to.getValue() : "");
    }
}
