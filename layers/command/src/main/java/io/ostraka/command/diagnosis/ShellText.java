package io.ostraka.command.diagnosis;

import io.ostraka.core.bson.Counts;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.operation.Client;
import io.ostraka.core.placement.Namespace;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Writes names and values for mongosh and for messages, so that a client's text stays text. */
@NullMarked
public final class ShellText {
    private static final JsonWriterSettings SHELL = JsonWriterSettings.builder()
            .outputMode(JsonMode.SHELL)
            .binaryConverter((value, writer) -> writer.writeRaw(binary(value)))
            .build();

    private ShellText() {}

    public static String json(BsonDocument document) {
        return document.toJson(SHELL);
    }

    public static String quote(String text) {
        return MessageJson.ofValue(new BsonString(text));
    }

    static String adminCommand(BsonDocument command) {
        return "db.adminCommand(" + json(command) + ")";
    }

    /** Returns a command that kills a session only while it is in this transaction, because drivers reuse their sessions. */
    public static String abortTransaction(BsonDocument lsid, long txnNumber) {
        BsonDocument filter = new BsonDocument("lsid.id", lsid.get("id"))
                .append("transaction.parameters.txnNumber", Counts.of(txnNumber));
        return currentOp("", filter) + ".forEach(_ => "
                + adminCommand(new BsonDocument("killSessions", new BsonArray(List.of(lsid)))) + ")";
    }

    static String currentOp(String options, BsonDocument filter) {
        return "db.getSiblingDB(\"admin\").aggregate([{$currentOp: {allUsers: true" + options + "}}, {$match: "
                + json(filter) + "}])";
    }

    /** Returns a call of a collection's method. */
    public static String call(Namespace namespace, String method, String arguments) {
        return "db.getSiblingDB(" + quote(namespace.database()) + ").getCollection(" + quote(namespace.collection())
                + ")." + method + "(" + arguments + ")";
    }

    /** Returns the command that creates an index. A JavaScript object would reorder names that are numbers, and drop {@code __proto__}. */
    public static String createIndex(Namespace namespace, BsonDocument pattern, BsonDocument options) {
        if (pattern.keySet().stream().noneMatch(name -> name.matches("\\d+|__proto__"))) {
            return call(namespace, "createIndex", json(pattern) + ", " + json(options));
        }
        String fields = pattern.entrySet().stream()
                .map(field -> "[" + quote(field.getKey()) + ", "
                        + field.getValue().asNumber().intValue() + "]")
                .collect(Collectors.joining(", "));
        return "db.getSiblingDB(" + quote(namespace.database()) + ").runCommand({createIndexes: "
                + quote(namespace.collection()) + ", indexes: [{key: new Map([" + fields + "]), ..." + json(options)
                + "}]})";
    }

    /** Names a client's application and user. */
    static String application(Client client) {
        return client.appName().map(name -> "the application " + quote(name)).orElse("an application without a name")
                + (client.userName().isEmpty() ? "" : " (user " + quote(client.userName()) + ")");
    }

    private static String binary(BsonBinary value) {
        return value.getType() == BsonBinarySubType.UUID_STANDARD.getValue() && value.getData().length == 16
                ? "UUID(\"" + value.asUuid() + "\")"
                : "HexData(" + Byte.toUnsignedInt(value.getType()) + ", \""
                        + HexFormat.of().formatHex(value.getData()) + "\")";
    }
}
