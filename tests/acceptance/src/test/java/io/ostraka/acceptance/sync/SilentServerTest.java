package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server goes silent during a request, and keeps its connections open. */
@Tag("long")
class SilentServerTest {
    private static final String FAST_HEARTBEATS =
            "/?heartbeatFrequencyMS=500&connectTimeoutMS=2000&serverSelectionTimeoutMS=5000";

    private final Side source = new Side(0, ClusterSettings.DEFAULT.withShards(1));
    private final Side target = new Side(1, ClusterSettings.DEFAULT.withShards(1));

    @AfterEach
    void stop() {
        source.close();
        target.close();
    }

    @Test
    void aReadMovesToAnotherRouter() throws IOException {
        source.run("{insert: 'users', documents: [{_id: 1}]}");
        try (StallingProxy first = new StallingProxy(source, "stalls here", StallingProxy.Held.REQUEST);
                StallingProxy second = new StallingProxy(source, "", StallingProxy.Held.REQUEST);
                SyncProcess sync = SyncProcess.start(
                        "", first.uri() + second.uri().replace("mongodb://", ",") + FAST_HEARTBEATS, target.uri)) {
            sync.awaitFollowing();
            source.run("{insert: 'users', documents: [{_id: 'stalls here'}]}");
            first.awaitStall();
            second.resume();
            sync.awaitOutput("of the source does not reply to 'getMore'");
            Awaiting.await(
                    Duration.ofMinutes(1), () -> target.collection("users").countDocuments() == 2);
        }
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void aWriteWaitsForItsRouter() throws IOException {
        try (StallingProxy proxy = new StallingProxy(target, "stalls here", StallingProxy.Held.REQUEST);
                SyncProcess sync = SyncProcess.start("", source.uri, proxy.uri() + FAST_HEARTBEATS)) {
            sync.awaitFollowing();
            source.run("{insert: 'users', documents: [{e: 'stalls here'}]}");
            sync.awaitOutput("of the target does not reply to 'insert'. If that host is down");
            proxy.resume();
            source.start("cutover", target).exitsWith(0);
        }
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void aCutoverReopensTheSourceThroughAnotherRouter() throws IOException {
        copy();
        try (StallingProxy first = new StallingProxy(source, "setUserWriteBlockMode\0\1", StallingProxy.Held.REPLY);
                StallingProxy second = new StallingProxy(source, "", StallingProxy.Held.REQUEST)) {
            SyncProcess cutover = SyncProcess.start(
                    "cutover",
                    first.uri() + second.uri().replace("mongodb://", ",") + FAST_HEARTBEATS,
                    target.uri,
                    "--max-block",
                    "2");
            first.awaitStall();
            Awaiting.await(Duration.ofMinutes(1), () -> !source.isWritable());
            second.resume();
            assertThat(cutover.exitsWith(1)).contains("That write can still apply", "accepts writes again");
            assertThat(source.isWritable()).isTrue();
            assertThat(target.isWritable()).isFalse();
        }
    }

    @Test
    void aDecisionInDoubtEndsTheCutoverWithBothSidesBlocked() throws IOException {
        copy();
        try (StallingProxy proxy = new StallingProxy(target, "COMMITTED", StallingProxy.Held.REQUEST)) {
            assertThat(SyncProcess.start("cutover", source.uri, proxy.uri() + FAST_HEARTBEATS, "--max-block", "15")
                            .exitsWith(1))
                    .contains("The outcome of a write is unknown. The source stays blocked.");
            assertThat(source.isWritable()).isFalse();
            assertThat(target.isWritable()).isFalse();
            source.start("cutover", target).exitsWith(0);
        }
        assertThat(target.isWritable()).isTrue();
    }

    private void copy() {
        source.run("{insert: 'users', documents: [{_id: 1}]}");
        try (SyncProcess sync = source.start("", target)) {
            sync.awaitFollowing();
        }
    }
}
