package io.ostraka.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.server.options.OptionError;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class RecoverOptionsTest {
    @Test
    void lostNamesCanBeListedOrRepeated() {
        RecoverOptions options =
                RecoverOptions.parse(List.of("--lost", "dc1,db3", "db1", "--keyFile", "key", "--lost=db4"));

        assertThat(options.lost()).containsExactly("dc1", "db3", "db4");
        assertThat(options.connection()).isEqualTo(new ConnectionOptions("db1", List.of("--keyFile", "key")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --lost dc1                      | Give a URI
            db1 --lost                      | --lost needs a value
            db1 --lost=                     | --lost takes localities
            db1 --lost dc1,                 | --lost takes localities
            db1 --timeout 5                 | --timeout needs --lost
            mongodb://127.0.0.1:1/ --lots a | --lots is not an option of recover
            """)
    void invalidArgumentsAreRejected(String arguments, String message) {
        assertThatThrownBy(() -> RecoverOptions.parse(List.of(arguments.split(" ", -1)))
                        .connect()
                        .close())
                .isInstanceOf(OptionError.class)
                .hasMessageContaining(message);
    }
}
