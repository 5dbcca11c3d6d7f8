package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AssemblyOptionsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"UTF-8", "UTF-16LE", "UTF-16BE"})
    void theEncodingDoesNotChangeThePassword(Charset charset) throws IOException {
        assertThat(readPassword("\uFEFFa sécret\r\n\r\n", charset)).isEqualTo("a sécret");
    }

    @ParameterizedTest
    @CsvSource({"a\tb, UTF-8", "secret, UTF-16LE", "sécret, ISO-8859-1"})
    void anUnusablePasswordStopsTheStart(String text, Charset charset) {
        assertThatThrownBy(() -> readPassword(text, charset)).hasMessageContaining("must be UTF-8 text");
    }

    @ParameterizedTest
    @CsvSource({"'secret ', spaces", "' secret', spaces", "secret\uD83D\uDE00, emoji"})
    void aPasswordThatWouldSurpriseItsUserStopsTheStart(String text, String cause) {
        assertThatThrownBy(() -> readPassword(text, StandardCharsets.UTF_8)).hasMessageContaining(cause);
    }

    private String readPassword(String text, Charset charset) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), text, charset);
        return ServerSettings.parse("mongod", List.of("--auth", "--rootPasswordFile=" + file))
                .settings()
                .orElseThrow()
                .assembly()
                .load()
                .rootPassword()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --peers=a:27017                                  | --peers needs --replSet
            --replSet=r --peers=a                            | --peers takes addresses as HOST:PORT
            --replSet=r --peers=a:1                          | --peers must include this member
            --replSet=r --peers=a:27017,a:27017              | --peers has an empty or repeated entry
            --replSet=r --peers=192.0.2.1:1,127.0.0.1:27017  | --peers cannot mix loopback
            --replSet=r --peers=192.0.2.1:1,192.0.2.1:27017  | --bind_ip has only loopback
            --replSet=r --configsvr --registerWith=c/a:1     | --registerWith needs --shardsvr
            --replSet=r --shardsvr --registerWith=a:1        | --registerWith takes the config servers as
            --replSet=r --shardsvr --registerWith=r/a:1      | not this shard's --replSet
            --replSet=r --shardsvr --zones=eu                | --zones needs --registerWith
            --rootPasswordFile=missing                       | --rootPasswordFile needs --keyFile
            --auth --rootPasswordFile=missing                | --rootPasswordFile missing cannot be read
            --auth --rootPasswordFile=pom.xml                | the password on one line
            """)
    void aContradictionNamesItsOption(String options, String message) {
        assertThatThrownBy(() -> ServerSettings.parse("mongod", List.of(options.split(" ", -1)))
                        .settings()
                        .orElseThrow()
                        .assembly()
                        .load())
                .isInstanceOf(OptionError.class)
                .hasMessageContaining(message);
    }
}
