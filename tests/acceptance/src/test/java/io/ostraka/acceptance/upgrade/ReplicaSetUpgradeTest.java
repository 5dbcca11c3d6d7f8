package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static io.ostraka.acceptance.upgrade.Release.V0_8_0;

import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.upgrade.MixedCluster.Node;
import io.ostraka.acceptance.upgrade.MixedCluster.ReplicaSet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The default suite's rolling upgrade, from the latest release. {@link RollbackTest} rolls a whole cluster. */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReplicaSetUpgradeTest {
    private static final Release LATEST = V0_8_0;
    private static final int WRITES_PER_STEP = 30;

    private final DocumentHistory history = new DocumentHistory("d", 1);

    @BeforeAll
    static void buildRelease() {
        LATEST.build();
    }

    @Test
    void aMemberRollsForwardAndBackUnderWrites(@TempDir Path root) {
        try (MixedCluster cluster = new MixedCluster(root)) {
            ReplicaSet set =
                    cluster.startReplicaSet("rs", List.of(LATEST, LATEST)).initiate();
            set.member(0).becomePrimary();
            String uri = MixedCluster.uri(set.members()) + "&replicaSet=rs";

            UnderFaults.run(
                    () -> MongoClients.create(uri),
                    List.of(new Paced(history, Duration.ofMillis(20))),
                    () -> roll(set),
                    LATEST.toString());

            set.awaitEqualHashes("d");
            set.members().forEach(member -> member.validate("d"));
        }
    }

    private void roll(ReplicaSet set) {
        Node rolled = set.member(1);
        CollectionKind.sealSeries(set, "d");
        rolled.stop();
        rolled.start(CURRENT);
        awaitWrites();
        rolled.becomePrimary();
        awaitWrites();
        CollectionKind.sealSeries(set, "d");
        rolled.stop();
        rolled.start(LATEST);
        // The final check reads from this member.
        rolled.becomePrimary();
        awaitWrites();
    }

    private void awaitWrites() {
        int position = history.position() + WRITES_PER_STEP;
        Awaiting.await(() -> history.position() >= position);
    }
}
