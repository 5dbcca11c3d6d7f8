package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.lab.model.Formats;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.stream.Stream;
import org.bson.Document;

/** The outcome of one command line. */
record LabRun(int exitCode, String out, String err) {
    static LabRun of(Object... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = LabCommand.run(
                Stream.of(arguments).map(String::valueOf).toList(), new PrintWriter(out), new PrintWriter(err), false);
        return new LabRun(code, out.toString(), err.toString());
    }

    Document json() {
        assertThat(exitCode).as(err).isZero();
        return Document.parse(out);
    }

    Document best() {
        return json().getList("candidates", Document.class).getFirst();
    }

    String bestKey() {
        return keyOf(best());
    }

    Document candidate(String key) {
        return json().getList("candidates", Document.class).stream()
                .filter(candidate -> keyOf(candidate).equals(key))
                .findFirst()
                .orElseThrow();
    }

    List<String> problems(String key) {
        return candidate(key).getList("problems", String.class);
    }

    private static String keyOf(Document candidate) {
        return Formats.shell(candidate.get("key", Document.class).toBsonDocument())
                .replace('"', '\'');
    }
}
