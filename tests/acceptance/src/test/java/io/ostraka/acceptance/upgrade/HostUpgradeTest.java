package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.server.process.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Rolls three hosts from the previous release to this build, back, and forward again, under checked writes and transactions. */
@NullMarked
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HostUpgradeTest {
    private static final Release PREVIOUS = Release.V0_8_0;
    private static final int HOSTS = 3;
    private static final int WRITES_PER_STEP = 10;
    private static final String ENABLE_FORMAT = "{setFeatureCompatibilityVersion: '8.0', confirm: true}";

    private final long seed = TestSize.seed(1);
    private final DocumentHistory history = new DocumentHistory("d", seed);
    private final Bank bank = new Bank(seed);
    private MixedHosts hosts;
    private Admin admin;
    private List<String> placement;

    @BeforeAll
    static void buildRelease() {
        PREVIOUS.build();
    }

    @Test
    void hostsRollForwardAndBackUntilTheNewFormatIsEnabled(@TempDir Path root) throws IOException {
        try (MixedHosts started =
                        new MixedHosts(root, ChildProcess.freePorts((HOSTS + 1) * MixedHosts.PORTS_PER_HOST));
                MongoClient client = started.connect()) {
            hosts = started;
            admin = new Admin(client);
            for (int host = 0; host < HOSTS; host++) {
                start(host, PREVIOUS);
            }
            hosts.init(PREVIOUS);
            placement = MixedHosts.members(hosts.awaitSettled(admin));
            assertThat(placement).hasSize(3 * HOSTS);
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.accounts', key: {_id: 1}}");
            admin.run("{moveRange: 'd.accounts', min: {_id: 4}, max: {_id: 9}, toShard: 'shard1'}");

            UnderFaults.run(
                    hosts::connect,
                    List.of(new Paced(history, Duration.ofMillis(100)), new Paced(bank, Duration.ofMillis(300))),
                    this::roll,
                    "seed " + seed);

            MixedHosts.checkCopies(hosts.awaitSettled(admin), "d");
        }
    }

    /** With the config server primary on each release in turn, each planner gives orders to hosts of the other release. */
    private void roll() {
        upgrade(0);
        moveConfigPrimary(0);
        moveConfigPrimary(2);
        upgrade(1);
        moveConfigPrimary(1);
        for (int host = 0; host < HOSTS; host++) {
            try (MongoClient router = MixedHosts.connectTo(hosts.address(host))) {
                assertThat(new Admin(router).refusal(ENABLE_FORMAT))
                        .isEqualTo(ErrorCode.INCOMPATIBLE_SERVER_VERSION.number());
            }
        }
        upgrade(2);
        history.addDatabase(admin.client(), "later");
        awaitDataFormat(PREVIOUS.format());
        assertThat(admin.refusal("{setClusterParameter: {placement: {voters: 4}}}"))
                .isEqualTo(ErrorCode.ILLEGAL_OPERATION.number());

        // The previous release opens the files of a host that was killed, too.
        hosts.kill(2);
        restart(2, PREVIOUS);
        for (int host = 1; host >= 0; host--) {
            hosts.stop(host);
            restart(host, PREVIOUS);
        }

        hosts.kill(1);
        restart(1, CURRENT);
        upgrade(2);
        upgrade(0);
        enableFormatBesideANewHost();
        hosts.kill(0);
        start(0, CURRENT);
        awaitWrites();
        awaitDataFormat(CURRENT.format());
        Awaiting.await(Duration.ofMinutes(3), bank::isEnough);
    }

    /** The new host has no members at first. It can get some at any time, so the placement is no longer checked. */
    private void enableFormatBesideANewHost() {
        start(HOSTS, PREVIOUS);
        awaitVersion(HOSTS, DataFormat.FLOOR_RELEASE);
        assertThat(admin.refusal(ENABLE_FORMAT)).isEqualTo(ErrorCode.INCOMPATIBLE_SERVER_VERSION.number());
        hosts.stop(HOSTS);
        start(HOSTS, CURRENT);
        awaitVersion(HOSTS, Version.PROGRAM);
        var _ = hosts.awaitSettled(admin);
        admin.run(ENABLE_FORMAT);
    }

    private void awaitVersion(int host, String version) {
        Awaiting.await(() -> admin.run("{listHosts: 1}").getList("hosts", Document.class).stream()
                .anyMatch(listed -> listed.get("host").equals(hosts.address(host))
                        && listed.get("version").equals(version)));
    }

    private void start(int host, Release release) {
        hosts.start(host, release, "--shards=" + (host < 2 ? 1 : 0), "--locality=rack" + host % HOSTS);
    }

    private void upgrade(int host) {
        hosts.stop(host);
        restart(host, CURRENT);
    }

    private void restart(int host, Release release) {
        start(host, release);
        System.out.println("Started host " + host + " with " + release + " after " + history.position() + " writes");
        for (String member : placement) {
            if (hosts.holds(host, member)) {
                awaitReadable(member);
            }
        }
        awaitProgress();
    }

    private static void awaitReadable(String address) {
        try (MongoClient member = MixedHosts.connectTo(address)) {
            Awaiting.await(() -> {
                try {
                    Document hello = new Admin(member).run("{hello: 1}");
                    return hello.getBoolean("isWritablePrimary") || hello.getBoolean("secondary", false);
                } catch (MongoException _) {
                    return false;
                }
            });
        }
    }

    /** Waits for some writes, and checks that no member has been rebuilt or set aside. */
    private void awaitProgress() {
        awaitWrites();
        assertThat(MixedHosts.members(hosts.awaitSettled(admin))).isEqualTo(placement);
        for (int host = 0; host < HOSTS; host++) {
            assertThat(hosts.directory(host).resolve("kept")).doesNotExist();
        }
    }

    private void awaitWrites() {
        int writes = history.position() + WRITES_PER_STEP;
        Awaiting.await(Duration.ofMinutes(3), () -> history.position() >= writes);
    }

    private void moveConfigPrimary(int host) {
        try (MongoClient client = MixedHosts.connectTo(configMember(host))) {
            Admin member = new Admin(client);
            Awaiting.await(() -> {
                try {
                    if (member.run("{hello: 1}").getBoolean("isWritablePrimary")) {
                        return true;
                    }
                    member.run("{replSetStepUp: 1}");
                } catch (MongoException e) {
                    System.out.println("Host " + host + " did not step up yet: " + e.getMessage());
                }
                return false;
            });
        }
        awaitProgress();
    }

    private String configMember(int host) {
        for (Document listed : hosts.awaitSettled(admin).getList("hosts", Document.class)) {
            for (Document member : listed.getList("members", Document.class)) {
                if (listed.get("host").equals(hosts.address(host))
                        && member.get("replicaSet").equals("config")) {
                    return member.getString("address");
                }
            }
        }
        throw new AssertionError("Host " + host + " has no config server");
    }

    private void awaitDataFormat(int format) {
        for (String address : MixedHosts.members(hosts.awaitSettled(admin))) {
            try (MongoClient member = MixedHosts.connectTo(address)) {
                Awaiting.await(
                        () -> new Admin(member).run("{serverStatus: 1}").getInteger("dataFormatVersion") == format);
            }
        }
    }
}
