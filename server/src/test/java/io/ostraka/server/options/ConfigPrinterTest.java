package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.server.process.StartParameters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigPrinterTest {
    @TempDir
    Path directory;

    private static String print(String program, String... arguments) {
        return ServerSettings.parse(
                        program,
                        Stream.concat(Stream.of("--outputConfig"), Stream.of(arguments))
                                .toList())
                .output();
    }

    private String file(String text) throws IOException {
        return Files.writeString(directory.resolve("mongod.conf"), text, StandardCharsets.UTF_8)
                .toString();
    }

    @Test
    void theKeyForScriptsMeansTheOppositeOfItsFlag() throws IOException {
        for (String value : List.of("true", "false")) {
            String path = file("security:\n  javascriptEnabled: " + value + "\n");
            ServerSettings settings = ServerSettings.parse("mongod", List.of("-f", path))
                    .settings()
                    .orElseThrow();
            assertThat(StartParameters.of(settings.parameters()).javascriptEnabled())
                    .hasToString(value);
        }
        assertThat(print("mongod", "--noscripting")).contains("javascriptEnabled: false");
    }

    @Test
    void theCacheAndOplogSizesArePrintedOnlyIfTheyWereGiven() {
        assertThat(print("mongod")).doesNotContain("cacheSizeGB", "oplogSizeMB");
        assertThat(print("mongod", "--oplogSize=990")).contains("oplogSizeMB: 990");
        assertThat(print("mongod", "--wiredTigerCacheSizeGB=0.5")).containsPattern("cacheSizeGB: '?0.5");
    }

    @Test
    void mergesFlagsFileAndDefaultsIntoAReusableFile() throws IOException {
        String yaml = print(
                "mongod",
                "-f",
                file("slowms=5\nreplSet=007\nauth=true\nkeyFile=key"),
                "--slowms=9",
                "--shardsvr",
                "--configsvr=false",
                "--dbpath=/a: b #c",
                "--setParameter=notablescan=true",
                "--profile=1",
                "--logpath=null");
        assertThat(yaml)
                .contains(
                        "port: 27018",
                        "slowOpThresholdMs: 9",
                        "007",
                        "clusterRole: shardsvr",
                        "authorization: enabled",
                        "notablescan: true",
                        "mode: slowOp");
        assertThat(print("mongod", "-f", file(yaml))).isEqualTo(yaml);

        String router = print("mongos", "--configdb=config/localhost:1", "--bind_ip_all");
        assertThat(print("mongos", "-f", file(router))).isEqualTo(router).doesNotContain("storage");
    }

    @Test
    void hidesPasswordsAndMarksIgnoredOptions() {
        assertThat(print(
                        "mongod",
                        "--quiet",
                        "--tlsMode=requireTLS",
                        "--tlsCAFile=ca.pem",
                        "--tlsCertificateKeyFile=a.pem",
                        "--tlsCertificateKeyFilePassword=hunter2"))
                .startsWith("# --quiet has no effect")
                .doesNotContain("hunter2", "quiet:");
    }

    @Test
    void suggestsOnlyCloseNames() {
        assertThatThrownBy(() -> print("mongod", "--dbpth=x")).hasMessageEndingWith("Did you mean --dbpath?");
        List<String> known = List.of("--port", "--shards");
        assertThat(Spelling.suggestOption(List.of("--port", "1", "--shrads=2"), known))
                .isEqualTo(" Did you mean --shards?");
        assertThat(Spelling.suggestOption(List.of("--banana"), known)).isEmpty();
    }
}
