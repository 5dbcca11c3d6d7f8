package io.ostraka.acceptance.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the runbook, with this cluster's address and the times that it lists. */
@ExtendWith(SharedCluster.class)
@Tag("long")
class RunbookTest {
    private static final Path RUNBOOK = Path.of("../../docs/runbooks/undo-a-mistake.md");
    private static final Pattern TIMES = Pattern.compile("--time \\S+( --until \\S+)? --only \\S+");

    @TempDir
    Path directory;

    private String uri;
    private int runs;

    @Test
    void itsCommandsUndoAnUpdate(SharedCluster shared) throws IOException {
        uri = shared.cluster().connectionString();
        List<String> commands = Files.readAllLines(RUNBOOK).stream()
                .filter(line -> line.startsWith("$ ostraka undo"))
                .toList();
        assertThat(commands).hasSize(3);
        Database db = new Database(shared.client(), "runbook");
        db.shardByTenant("orders", 50);
        db.insert("orders", 40, i -> "{_id: " + i + ", tenant: " + (42 + i % 2) + ", price: " + i + "}");
        Map<String, Object> before = db.describe();

        db.update("orders", "{tenant: 42}", "{$set: {price: 0}}");
        String times = times(run(commands.get(0), ""), "update");
        assertThat(run(commands.get(1), times)).contains("insert 0, replace 19, delete 0");
        run(commands.get(2), times);
        assertThat(db.describe()).isEqualTo(before);
        db.run("{dropDatabase: 1}");
    }

    private static String times(String listing, String operation) {
        return listing.lines()
                .filter(line -> line.contains("  " + operation + " "))
                .flatMap(line -> TIMES.matcher(line).results())
                .findFirst()
                .orElseThrow(() -> new AssertionError(listing))
                .group();
    }

    private String run(String command, String times) {
        String line = TIMES.matcher(
                        command.replace("$ ostraka undo --uri $URI", "").replace("shop", "runbook"))
                .replaceAll(times);
        UndoRun run = new UndoRun(
                uri,
                Pattern.compile("'([^']*)'|(\\S+)")
                        .matcher(line)
                        .results()
                        .map(word -> Objects.requireNonNullElse(word.group(1), word.group(2)))
                        .toArray());
        return (times.isEmpty() ? run : run.with("--dir", directory.resolve("undo" + runs++))).succeeds();
    }
}
