package io.ostraka.sharding.config.balancer;

import io.ostraka.core.error.MessageJson;
import io.ostraka.core.placement.Namespace;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Writes commands for mongosh. Names are quoted as JSON strings. */
@NullMarked
final class ShellCommand {
    private static final JsonWriterSettings SHELL =
            JsonWriterSettings.builder().outputMode(JsonMode.SHELL).build();

    private ShellCommand() {}

    static String admin(String name, Namespace namespace) {
        return "db.adminCommand({" + name + ": " + quote(namespace.toString()) + "})";
    }

    static String helper(String name, Namespace namespace) {
        return "sh." + name + "(" + quote(namespace.toString()) + ")";
    }

    static String onCollection(Namespace namespace, String method, String arguments) {
        return database(namespace) + ".getCollection(" + quote(namespace.collection()) + ")." + method + "(" + arguments
                + ")";
    }

    static String onDatabase(Namespace namespace, BsonDocument command) {
        return database(namespace) + ".runCommand(" + json(command) + ")";
    }

    private static String database(Namespace namespace) {
        return "db.getSiblingDB(" + quote(namespace.database()) + ")";
    }

    static String json(BsonDocument document) {
        return document.toJson(SHELL);
    }

    static String quote(String text) {
        return MessageJson.ofValue(new BsonString(text));
    }
}
