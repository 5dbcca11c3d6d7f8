package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("long")
class SyncSearchTest {
    @Test
    void checkAcceptsASupportedSearchWithoutItsIndex(@TempDir Path directory) throws IOException {
        Path log = Files.write(
                directory.resolve("mongod.log"),
                Stream.of("exists: {path: 'n'}", "autocomplete: {}")
                        .map(operator -> "{msg: \"Slow query\", attr: {type: 'command', ns: 'shop.users', command: "
                                + "{aggregate: 'users', pipeline: [{$search: {" + operator + "}}], cursor: {}}}}")
                        .toList());
        try (Side source = new Side(0, ClusterSettings.DEFAULT.withShards(1));
                Side target = new Side(1, ClusterSettings.DEFAULT.withShards(1))) {
            source.run("{create: 'users'}");
            assertThat(source.start("check", target, "--log", log.toString(), "--trial-port", "" + Side.port(2))
                            .exitsWith(1))
                    .contains("Checked 2", "autocomplete", "Errors: 1.");
        }
    }

    @Test
    void checkWarnsOfAFailedListingUnlessTheSourceHasNoSearch(@TempDir Path directory) {
        try (OneNode source = new OneNode(directory, Side.port(0));
                Side target = new Side(1, ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = source.client()) {
            client.getDatabase("shop").getCollection("users").insertOne(new Document());
            String warning = "The search indexes of shop.users cannot be listed";
            assertThat(checkWithError(source, target, ErrorCode.OPERATION_FAILED))
                    .contains(warning);
            assertThat(checkWithError(source, target, ErrorCode.SEARCH_NOT_ENABLED))
                    .doesNotContain(warning);
        }
    }

    private static String checkWithError(OneNode source, Side target, ErrorCode error) {
        try (MongoClient client = source.client()) {
            new Admin(client)
                    .run("{configureFailPoint: 'failCommand', mode: {times: 1}, data: "
                            + "{failCommands: ['aggregate'], namespace: 'shop.users', errorCode: " + error.number()
                            + "}}");
        }
        return SyncProcess.start(
                        "check", "mongodb://127.0.0.1:" + source.port(), target.uri, "--trial-port", "" + Side.port(2))
                .exitsWith(0);
    }
}
