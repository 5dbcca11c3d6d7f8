package io.ostraka.node.member;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.IndexDefinition;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What was acknowledged survives the end of the process, wherever it comes. */
@Timeout(120)
class CrashTest {
    private static final int ROUNDS = 3;
    private static final int ACKNOWLEDGED_BEFORE_KILL = 150;

    @TempDir
    Path folder;

    @Test
    void acknowledgedInsertsSurviveBeingKilledAndIndexesAgree() throws IOException, InterruptedException {
        Path data = folder.resolve("data");
        try (TestMember test = new TestMember(data)) {
            test.member()
                    .indexes()
                    .create(
                            USERS,
                            List.of(IndexDefinition.parse(TestMember.document("{key: {group: 1}, name: 'group_1'}"))),
                            test.operation());
        }
        Set<Integer> acknowledged = new HashSet<>();
        for (int round = 0; round < ROUNDS; round++) {
            acknowledged.addAll(writeUntilKilled(data, round * 10_000_000));
            try (TestMember test = new TestMember(data);
                    Snapshot snapshot = test.member().snapshot()) {
                CollectionEntry users = snapshot.catalog().get(USERS);
                Map<Integer, Integer> groups = groups(snapshot, users);
                assertThat(groups.keySet()).containsAll(acknowledged);
                assertThat(groups.values()).as("a batch is there as a whole").allMatch(size -> size == 7);
                Validation found = new Validation(
                                snapshot, users, test.member().writeUnits().indexer(), test.operation())
                        .run();
                assertThat(found.errors()).isEmpty();
            }
        }
    }

    private static Map<Integer, Integer> groups(Snapshot snapshot, CollectionEntry users) {
        Map<Integer, Integer> groups = new TreeMap<>();
        try (RecordCursor rows = snapshot.stored(users).scan()) {
            while (rows.next()) {
                groups.merge(rows.document().find("group").int32(), 1, Integer::sum);
            }
        }
        return groups;
    }

    private static Set<Integer> writeUntilKilled(Path data, int first) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-D" + CheckedMode.PROPERTY + "=" + CheckedMode.ENABLED,
                        "-cp",
                        System.getProperty("java.class.path"),
                        "--enable-native-access=ALL-UNNAMED",
                        CrashWriter.class.getName(),
                        data.toString(),
                        Integer.toString(first))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        Set<Integer> acknowledged = new HashSet<>();
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            String line = lines.readLine();
            while (line != null) {
                acknowledged.add(Integer.parseInt(line));
                if (acknowledged.size() == ACKNOWLEDGED_BEFORE_KILL) {
                    // By its handle: the process itself would close the stream we still read.
                    assertThat(process.toHandle().destroyForcibly()).isTrue();
                }
                line = lines.readLine();
            }
        }
        assertThat(process.waitFor()).as("it did not end by itself").isNotZero();
        assertThat(acknowledged).hasSizeGreaterThanOrEqualTo(ACKNOWLEDGED_BEFORE_KILL);
        return acknowledged;
    }
}
