package io.ostraka.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.sync.client.Output;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class StatusOptionsTest {
    private static final String URI = "mongodb://root:hidden@127.0.0.1:1/";

    @Test
    void ownOptionsCanStandAnywhere() {
        StatusOptions options =
                StatusOptions.parse(List.of("--wait", "db1", "--keyFile", "key", "--timeout=7", "--json"));

        assertThat(options.connection().target()).isEqualTo("db1");
        assertThat(options.json()).isTrue();
        assertThat(options.patience()).contains(Duration.ofSeconds(7));
        assertThat(options.connection().arguments()).containsExactly("--keyFile", "key");
    }

    @Test
    void invalidArgumentsAreRejectedWithoutRepeatingAPassword() {
        assertRejected("--json", "Give a URI");
        assertRejected(URI + " --timeout 5", "--timeout needs --wait");
        assertRejected(URI + " --wait --timeout", "--timeout needs a value");
        assertRejected(URI + " --wait --timeout 0", "1 to 999999 seconds");
        assertRejected("--wait --timeout " + URI, "1 to 999999 seconds");
        assertRejected(URI + " --wait=5", "--wait takes no value");
        assertRejected(URI + " --jsno", "--jsno is not an option");
        assertRejected(URI + " " + URI, "only one URI");
        assertRejected(URI + " --keyFile key", "needs addresses");
        assertRejected(URI + " --tlsCAFile absent.pem", "Cannot read");
        assertRejected(URI + " --tlsCertificateKeyFilePassword hidden", "needs --tlsCertificateKeyFile");
        assertRejected("root:hidden@127.0.0.1:1", "The URI is invalid");
        assertRejected("127.0.0.1:1 " + URI, "not an option");
        assertRejected("127.0.0.1:1 --rootPasswordFile file", "not an option of status");
        assertRejected("127.0.0.1:1 --keyFile absent.key", "must be an existing file");
        assertRejected("127.0.0.1:1,", "HOST or HOST:PORT");
    }

    private static void assertRejected(String arguments, String message) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();

        int code = StatusTool.run(
                List.of(arguments.split(" ", -1)),
                new Output(new PrintWriter(out), new PrintWriter(err)),
                new CompletableFuture<>());

        assertThat(err.toString()).contains(message).doesNotContain("hidden");
        assertThat(out.toString()).isEmpty();
        assertThat(code).isEqualTo(2);
    }
}
