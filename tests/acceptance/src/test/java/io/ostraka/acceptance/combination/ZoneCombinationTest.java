package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.acceptance.support.MarkedLog;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs every action on documents that are all in one zone, and searches the other members' files and the log for their values. */
@Tag("long")
@Timeout(900)
class ZoneCombinationTest {
    /** Values of the fields {@code u} and {@code text}, which filters and indexes use, but no shard key of these runs. */
    private static final List<String> MARKERS = List.of(Documents.UNIQUE_PREFIX, "birch", "cedar", "flint");

    private static final Set<String> REQUIRED = Set.of(
            "moveChunk", "movePrimary", "reshardCollection", "removeShard", "createIndexes", "createSearchIndexes");

    /** These need the simulation, several members or a rare state. */
    private static final Set<String> OPTIONAL =
            Set.of("idle", "resync a member", "allow migrations", "revert", "finalize");

    @TempDir
    Path directory;

    @Test
    void valuesReachNoOtherZoneNoConfigServerAndNoLog() {
        Setup setup = new Setup(TestSize.seed(1), 1, Setup.Scale.SMALL, new Setup.Cleanup(2, 1), true, 0);
        List<Action> actions = Action.all().stream()
                .filter(action -> Residency.allows(action) && !OPTIONAL.contains(action.name()))
                .toList();
        try (MarkedLog log = new MarkedLog(MARKERS)) {
            Run.Outcome outcome = Run.cover(setup, this::deploy, actions, REQUIRED::contains);
            outcome.failure().ifPresent(failure -> {
                Seeds.failed(setup.seed());
                throw new AssertionError(setup + " failed after these commands:\n" + outcome.transcript(), failure);
            });
            log.assertUnmarked();
        }
        for (String marker : MARKERS) {
            assertThat(MarkedFiles.with(directory, marker))
                    .as("the files with %s after %s", marker, setup)
                    .extracting(file -> directory.relativize(file).toString())
                    .isNotEmpty()
                    .allMatch(file -> file.startsWith("shard"));
        }
    }

    private void deploy(Consumer<Deployment> workload) {
        try (RealDeployment deployment = new RealDeployment(directory)) {
            deployment.assemble(1, Deployment.FIRST_SHARD, RealDeployment.SECOND_SHARD, Residency.US_SHARD);
            try (Connections connections = new Connections(deployment)) {
                deployment
                        .routers()
                        .forEach(router -> connections.send(router, "admin", json("{profile: 0, slowms: 0}")));
            }
            workload.accept(deployment);
        }
    }
}
