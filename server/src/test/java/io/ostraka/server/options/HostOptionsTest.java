package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ostraka.sharding.hosts.HostProfile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostOptionsTest {
    @TempDir
    Path directory;

    private ServerSettings parse(String arguments) {
        return ServerSettings.parse(
                        "start",
                        List.of(("--data " + directory + " " + arguments)
                                .strip()
                                .split(" ")))
                .settings()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                                                     | localhost:27017  | 127.0.0.1
            --join 127.0.0.1:30000,127.0.0.1 --keyFile k           | 127.0.0.1:27017  | 127.0.0.1
            --join 127.0.0.1:30000 --keyFile k                     | 127.0.0.1:27017  | 127.0.0.1
            --advertise Db1.invalid --port 30000 --keyFile k       | db1.invalid:30000 | 0.0.0.0
            --advertise 192.0.2.1 --bind_ip 192.0.2.1 --keyFile k  | 192.0.2.1:27017  | 192.0.2.1
            --bind_ip 127.0.0.1,192.0.2.1 --keyFile k              | 192.0.2.1:27017  | 127.0.0.1
            """)
    void aHostListensWhereOthersMustReachIt(String arguments, String address, String firstBindIp) {
        ServerSettings settings = parse(arguments);
        assertThat(settings.host().orElseThrow().address()).isEqualTo(address);
        assertThat(settings.bindIps()).startsWith(firstBindIp);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --join 192.0.2.1,192.0.2.2 --advertise 192.0.2.1   | --join needs --keyFile
            --join 192.0.2.1 --advertise localhost --keyFile k | reachable --advertise address
            --join a,,b --keyFile k                            | empty or repeated
            --join mongodb://a --keyFile k                     | HOST or HOST:PORT
            --advertise 192.0.2.1:1                            | must have the port 27017
            --advertise 0.0.0.0                                | other hosts reach
            --advertise 192.0.2.1 --bind_ip localhost          | only loopback
            --auth                                             | needs --keyFile
            --port 65530                                       | 19 ports above
            --shards 19                                        | from 0 to 18
            --votes 2                                          | from 0 to 1
            --votes 0 --shards 1                               | asks for no shard
            --replace LocalHost                                | cannot replace itself
            --replace a,b                                      | HOST or HOST:PORT
            --replSet a                                        | Unrecognised option
            """)
    void unusableOptionsAreRejected(String arguments, String message) {
        assertThatThrownBy(() -> parse(arguments))
                .isInstanceOf(OptionError.class)
                .hasMessageContaining(message);
    }

    @Test
    void thePrintedConfigurationMeansTheSame() throws IOException {
        Path file = Files.writeString(directory.resolve("host.conf"), """
                host:
                  join: [A.invalid, "b.invalid:30000"]
                  advertise: a.invalid
                  zones: eu, ssd
                  shards: 2
                  votes: 1
                  replace: C.invalid
                security:
                  keyFile: k
                """);
        HostOptions expected = new HostOptions(
                "a.invalid:27017",
                List.of("a.invalid:27017", "b.invalid:30000"),
                new HostProfile(null, List.of("eu", "ssd"), 2, 1, "c.invalid:27017"));
        assertThat(parse("-f " + file).host()).contains(expected);

        Files.writeString(
                file,
                ServerSettings.parse("start", List.of("--data", "d", "-f", file.toString(), "--outputConfig"))
                        .output());
        assertThat(parse("-f " + file).host()).contains(expected);
    }

    @Test
    void anOmittedOptionKeepsTheStoredValueAndAnEmptyOneClearsIt() throws IOException {
        HostProfile stored = new HostProfile("rack1", List.of("eu"), 3);
        HostProfile cleared = new HostProfile("", List.of(), 1);
        assertThat(profile("").over(stored)).isEqualTo(stored);
        assertThat(profile("--shards 0").over(stored)).isEqualTo(new HostProfile("rack1", List.of("eu"), 0));
        assertThat(profile("--zones= --locality= --shards=").over(stored)).isEqualTo(cleared);

        Path file = Files.writeString(directory.resolve("host.conf"), "host: {zones: [], locality: '', shards: ''}");
        assertThat(profile("-f " + file)).isEqualTo(cleared);
        Files.writeString(
                file,
                ServerSettings.parse("start", List.of("--data", "d", "-f", file.toString(), "--outputConfig"))
                        .output());
        assertThat(profile("-f " + file)).isEqualTo(cleared);
        Files.writeString(
                file,
                ServerSettings.parse("start", List.of("--data", "d", "--outputConfig"))
                        .output());
        assertThat(profile("-f " + file)).isEqualTo(HostProfile.OMITTED);
    }

    private HostProfile profile(String arguments) {
        return parse(arguments).host().orElseThrow().profile();
    }

    @Test
    void initNeedsAFirstUserExactlyWithAccessControl() {
        assertThatThrownBy(() -> InitOptions.parse(List.of("a", "--keyFile", "k")))
                .hasMessageContaining("needs --rootPasswordFile");
        assertThatThrownBy(() -> InitOptions.parse(List.of("a", "--rootPasswordFile", "p")))
                .hasMessageContaining("needs the hosts' --keyFile");
        assertThatThrownBy(() -> InitOptions.parse(List.of("a", "--shards", "2")))
                .hasMessageContaining("not of init");
    }

    @Test
    void initTakesTheAddressesOfAbsentHosts() {
        assertThat(InitOptions.parse(List.of("localhost", "--absentHosts", "B,c:30000"))
                        .absentHosts())
                .containsExactly("b:27017", "c:30000");
        assertThatThrownBy(() -> parse("--absentHosts b")).hasMessageContaining("Unrecognised option");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                  | aKeyThatIsLongEnoughToResist            | without TLS
            --tlsMode=disabled  | shortKey                                | short key
            --tlsMode=disabled  | aKeyThatIsLongEnoughToResist            | ''
            --tlsMode=disabled  | [shortKey,aKeyThatIsLongEnoughToResist] | ''
            """)
    void trafficBeyondLoopbackNeedsADecisionAboutTlsAndALongKey(String tls, String key, String refusal)
            throws IOException {
        Path keyFile = Files.writeString(directory.resolve("key"), key);
        Files.setPosixFilePermissions(keyFile, PosixFilePermissions.fromString("rw-------"));
        String options = "--keyFile " + keyFile + " --rootPasswordFile "
                + Files.writeString(directory.resolve("password"), "secret") + " " + tls;

        Throwable error = catchThrowable(
                () -> InitOptions.parse(List.of(("192.0.2.1 " + options).strip().split(" "))));

        if (refusal.isEmpty()) {
            assertThat(error).isNull();
        } else {
            assertThat(error).isInstanceOf(OptionError.class).hasMessageContaining(refusal);
        }
        assertThat(InitOptions.parse(List.of(("127.0.0.1 " + options).strip().split(" ")))
                        .host())
                .isEqualTo("127.0.0.1:27017");
    }
}
