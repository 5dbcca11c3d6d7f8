package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.HostSettings;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.options.MemberLogin;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.status.StatusTool;
import io.ostraka.sync.client.Output;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code ostraka status} and the rotation of the key, on hosts that each have their own key file. */
@NullMarked
class HostStatusTest {
    private static final String OLD = "theOldKeyOfThisTestCluster";
    private static final String NEW = "theNewKeyOfThisTestCluster";
    private static final String BOTH = "- " + OLD + "\n- " + NEW + "\n";

    private record Result(int code, String out, String err) {}

    private final Path directory;
    private final HostGroup layout;
    private final Map<Integer, Host> running = new HashMap<>();

    HostStatusTest(@TempDir Path directory) {
        this.directory = directory;
        layout = new HostGroup(directory, 3);
    }

    @AfterEach
    void stopHosts() {
        Closing.inParallel(List.copyOf(running.values()), Host::close);
    }

    @Test
    void aHostLoadsItsKeyFileByItself() throws IOException {
        SecuritySettings security = start(0, OLD);
        init(security, List.of(layout.address(1), layout.address(2)));

        PrivateFiles.write(keyFile(0), NEW);
        assertThat(statusWithKey(OLD).out()).contains("keyFileNotLoaded").doesNotContain("Every host");

        PrivateFiles.write(keyFile(0), BOTH);
        Awaiting.await(() -> security.key().orElseThrow().keyCount() == 2);

        Result withKey = statusWithKey(NEW);
        assertThat(withKey.out()).contains("Every host has the same two keys.", "tooFewCopies");
        assertThat(withKey.code()).isEqualTo(3);

        PrivateFiles.write(keyFile(0), NEW);
        assertThat(status(uri("secret")).out()).contains("Every host has the same key.");
        assertThat(statusWithKey(OLD).err()).contains("does not have this cluster's key");
        Result rejected = status(uri("wrong"), "--wait");
        assertThat(rejected.err()).contains("Cannot log in as 'root'").doesNotContain("Waiting");
        assertThat(rejected.code()).isEqualTo(1);
    }

    @Test
    @Tag("long")
    void statusFollowsARotationAndALostMajority() throws IOException {
        SecuritySettings security = start(0, OLD);
        start(1, OLD);
        start(2, OLD);
        init(security, List.of());
        assertHealthy("Every host has the same key.");

        PrivateFiles.write(keyFile(0), BOTH);
        PrivateFiles.write(keyFile(1), BOTH);
        PrivateFiles.write(keyFile(2), NEW);
        Result partial = status(uri("secret"), "--wait", "--timeout", "2");
        assertThat(partial.out()).contains("keysDiffer", "keyFileNotLoaded").doesNotContain("Every host");
        assertThat(partial.code()).isEqualTo(3);
        PrivateFiles.write(keyFile(2), BOTH);
        assertHealthy("Every host has the same two keys.");
        for (int host = 0; host < 3; host++) {
            PrivateFiles.write(keyFile(host), NEW);
        }
        assertHealthy("Every host has the same key.");

        Objects.requireNonNull(running.remove(1)).close();
        Objects.requireNonNull(running.remove(2)).close();
        Awaiting.await(() -> status(uri("secret")).out().contains("No majority of config, shard0, shard1, shard2"));
        Result lost = statusWithKey(NEW, "--json");
        assertThat(lost.code()).isEqualTo(3);
        assertThat(Document.parse(lost.out()).getList("replicaSets", Document.class))
                .hasSize(4)
                .allMatch(set -> set.getBoolean("lostMajority"));

        // These hosts never load the old key, so the first must use the new one for its members too.
        start(1, NEW);
        start(2, NEW);
        assertHealthy("Every host has the same key.");
    }

    private Path keyFile(int host) {
        return directory.resolve("key" + host);
    }

    private SecuritySettings start(int host, String keys) throws IOException {
        PrivateFiles.write(keyFile(host), keys);
        SecuritySettings security = MemberLogin.parse(
                        "start", layout.address(host), List.of("--keyFile=" + keyFile(host)))
                .security();
        HostSettings usual = layout.settings(host, layout.directory(host), 1);
        running.put(
                host,
                Host.start(new HostSettings(
                        usual.directory(),
                        usual.address(),
                        usual.join(),
                        usual.profile(),
                        usual.process().withSecurity(security),
                        usual.storage(),
                        usual.oplog(),
                        usual.orphanDelayMillis())));
        return security;
    }

    private void init(SecuritySettings security, List<String> absent) {
        InitClient client =
                new InitClient(layout.address(0), security, Optional.of("secret"), absent, InitClient.DEFAULT_PATIENCE);
        assertThat(InitClient.isSettled(client.run())).isTrue();
    }

    private String uri(String password) {
        return "mongodb://root:" + password + "@" + layout.address(0) + "/";
    }

    private void assertHealthy(String keys) {
        Result result = status(uri("secret"), "--wait", "--timeout", "120");
        assertThat(result.out()).as(result.err()).endsWith(keys + "\nNo problems." + System.lineSeparator());
        assertThat(result.code()).isZero();
    }

    /** Names a host that is down before the one that runs. */
    private Result statusWithKey(String key, String... options) throws IOException {
        Path file = directory.resolve("operator.key");
        PrivateFiles.write(file, key);
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of(layout.address(1) + "," + layout.address(0), "--keyFile=" + file));
        return status(arguments.toArray(String[]::new));
    }

    private static Result status(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = StatusTool.run(
                List.of(arguments), new Output(new PrintWriter(out), new PrintWriter(err)), new CompletableFuture<>());
        return new Result(code, out.toString(), err.toString());
    }
}
