package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Clients;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs every mongosh example in the manual. */
class ManualExamplesTest {
    private static final Pattern EXAMPLE = Pattern.compile("```js\n(.*?)```", Pattern.DOTALL);

    @Test
    void everyExampleSucceeds() throws IOException {
        Clients.assumePresent();
        StringBuilder script = new StringBuilder();
        try (Stream<Path> files = Files.walk(Path.of("../../docs"))) {
            for (Path page : files.filter(file -> file.toString().endsWith(".md"))
                    .sorted()
                    .toList()) {
                script.append("{ print('").append(page.getFileName()).append("');\n");
                EXAMPLE.matcher(Files.readString(page)).results().forEach(example -> script.append(example.group(1)));
                script.append("}\n");
            }
        }
        script.append("print('users:', db.getSiblingDB('test').users.countDocuments());");
        try (EmbeddedCluster cluster = EmbeddedCluster.start()) {
            Clients.Ran result = Clients.mongoshFile(cluster.connectionString(), script.toString());
            assertThat(result.exitCode()).as(result.output()).isZero();
            assertThat(result.output())
                    .contains(
                            "users: 50000",
                            "1 / 2,1 / 1,2",
                            "Garden chair, Garden table / Oak 2, Elm 1 / 3,1 then 2",
                            "Hourly means: 29.5, 89.5",
                            "Acme: insert 2, delete 2",
                            "Shards of Acme's stream: 1",
                            "Events per consumer: 12 + 7 + 11");
        }
    }
}
