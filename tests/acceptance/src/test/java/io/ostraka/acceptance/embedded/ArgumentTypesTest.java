package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.reference.Server;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replaces each argument of many commands by values of other types. No reply may be an internal error. */
@Tag("long")
@Timeout(900)
class ArgumentTypesTest {
    private static final BsonArray VALUES = BsonArray.parse("[1, 'x', true, null, {x: 1}, [1], NumberDecimal('NaN')]");

    @TempDir
    Path directory;

    @Test
    void routerRejectsWrongTypes() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1))) {
            assertThat(internalErrors(cluster.connectionString())).isEmpty();
        }
    }

    @Test
    void memberRejectsWrongTypes() throws IOException {
        try (OneNode node = new OneNode(directory)) {
            assertThat(internalErrors("mongodb://127.0.0.1:" + node.port())).isEmpty();
        }
    }

    private static Collection<String> internalErrors(String uri) throws IOException {
        Map<String, String> errors = new TreeMap<>();
        try (Server server = new Server(uri, "types")) {
            server.run("{shardCollection: 'types.c', key: {_id: 1}, $db: 'admin'}");
            server.run("{insert: 'c', documents: [{_id: 1}]}");
            for (String line : Files.readAllLines(Path.of("src/test/resources/command-arguments.txt"))) {
                BsonDocument command = BsonDocument.parse(line);
                vary(command, () -> {
                    BsonDocument reply = server.run(command);
                    if (new BsonInt32(1).equals(reply.get("code"))) {
                        errors.putIfAbsent(
                                line + reply.getString("errmsg").getValue().replaceAll("unexpected type.*", ""),
                                command.toJson() + reply.getString("errmsg").getValue());
                    }
                });
            }
        }
        return errors.values();
    }

    private static void vary(BsonValue container, Runnable send) {
        if (container instanceof BsonDocument document) {
            document.entrySet().stream()
                    .filter(field -> !field.getKey().equals("$db"))
                    .forEach(field -> vary(field.getValue(), field::setValue, send));
        } else if (container instanceof BsonArray array && !array.isEmpty()) {
            vary(array.getFirst(), value -> array.set(0, value), send);
        }
    }

    private static void vary(BsonValue original, Consumer<BsonValue> replace, Runnable send) {
        for (BsonValue value : VALUES) {
            replace.accept(value);
            send.run();
        }
        replace.accept(original);
        vary(original, send);
    }
}
