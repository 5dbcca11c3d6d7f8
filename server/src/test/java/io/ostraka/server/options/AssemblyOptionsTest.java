package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AssemblyOptionsTest {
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
