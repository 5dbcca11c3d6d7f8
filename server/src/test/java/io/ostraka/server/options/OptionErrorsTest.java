package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OptionErrorsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mongod --auth --replSet rs | security.keyFile is required
            mongod --tlsMode requireTLS | --tlsMode requires --tlsCertificateKeyFile
            mongos | mongos needs --configdb
            mongod --shardsvr | --shardsvr needs --replSet
            mongod --port 70000 | --port must be from 0 to 65535
            mongod --profile 3 | --profile must be 0, 1 or 2
            """)
    void anInvalidOptionIsExplained(String commandLine, String message) {
        List<String> words = List.of(commandLine.split(" ", -1));
        assertThatThrownBy(() -> ServerSettings.parse(words.getFirst(), words.subList(1, words.size())))
                .isInstanceOf(OptionError.class)
                .hasMessageContaining(message);
    }
}
