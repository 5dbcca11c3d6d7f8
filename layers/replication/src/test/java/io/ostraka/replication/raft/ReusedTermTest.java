package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A majority that starts on older copies of its files elects a second leader in a term that it has forgotten. */
class ReusedTermTest extends RaftFixture {
    private static void copy(Path source, Path target) throws IOException {
        Directories.delete(target);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file)));
            }
        }
    }

    /** Starts two members that cannot reach each other, and then lets the first win the next term. */
    private void elect(Node winner, Node voter) throws Exception {
        brokenLink = Set.of(winner.id, voter.id);
        winner.reopen();
        voter.reopen();
        voter.group.elections().withhold(true);
        brokenLink = Set.of();
        leader(List.of(winner));
    }

    @Test
    void aMemberWithTheFirstLeadersEntriesHasDiverged() throws Exception {
        List<Node> all = three();
        Node witness = leader(all);
        List<Node> others = all.stream().filter(node -> !node.equals(witness)).toList();
        Node restored = others.getFirst();
        Node absent = others.getLast();
        write(witness, "everywhere");
        until(() -> all.stream()
                .allMatch(node -> node.group.log().isIdle()
                        && node.state.texts().contains("everywhere")
                        && node.group.log().end().equals(witness.group.log().end())));
        absent.stop();
        restored.stop();
        witness.stop();
        copy(restored.folder, temporary.resolve("copy"));

        elect(witness, restored);
        write(witness, "lost");
        witness.stop();
        restored.stop();
        copy(temporary.resolve("copy"), restored.folder);

        elect(restored, absent);
        for (int i = 0; i < 10; i++) {
            write(restored, "new " + i);
        }
        // The next leader resends none of the entries that the witness has.
        absent.stop();
        restored.stop();
        elect(restored, absent);

        witness.reopen();
        until(() -> witness.group.failure().isPresent());
        assertThat(witness.group.failure().orElseThrow()).hasMessageContaining("has diverged");
        assertThat(witness.state.texts()).noneMatch(text -> text.startsWith("new"));
    }
}
