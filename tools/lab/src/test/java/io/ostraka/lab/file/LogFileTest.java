package io.ostraka.lab.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogFileTest {
    private static final List<String> ENTRIES = List.of(entry("Köln"), entry("O'Neil \\\"x\\\" \\\\ `"), entry("c"));
    private static final String TIME = "2026-01-01T10:00:00.123456789Z";

    @TempDir
    Path directory;

    private final List<String> errors = new ArrayList<>();

    private static String entry(String name) {
        return """
                {"t":{"$date":"2026-01-01T10:00:00.000+00:00"},"s":"I",  "c":"COMMAND",  "id":51803,   "ctx":"conn1",\
                "msg":"Slow query","attr":{"ns":"shop.c","command":{"find":"c","filter":{"name":"NAME"}}}}""".replace("NAME", name);
    }

    private static String lines(UnaryOperator<String> wrap) {
        return ENTRIES.stream().map(wrap).collect(Collectors.joining("\n", "", "\n"));
    }

    private static String docker(String text) {
        return "{\"log\":" + Formats.quote(text) + ",\"stream\":\"stdout\",\"time\":\"" + TIME + "\"}";
    }

    private List<BsonDocument> read(Path file) {
        List<BsonDocument> entries = new ArrayList<>();
        new LogFile(file, new Diagnostics(errors::add), ProgressListener.NONE).readEntries(entries::add);
        return entries;
    }

    private List<BsonDocument> read(String text) throws IOException {
        return read(Files.writeString(directory.resolve("mongod.log"), text));
    }

    private void assertReadsEveryEntry(String text) throws IOException {
        Path compressed = directory.resolve("mongod.log.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(compressed))) {
            out.write(text.getBytes(UTF_8));
        }
        assertThat(read(text))
                .isEqualTo(ENTRIES.stream().map(BsonDocument::parse).toList())
                .isEqualTo(read(compressed))
                .isEqualTo(read(text.replace("\n", "\r")))
                .isEqualTo(read("\uFEFF" + text.replace("\n", "\r\n")));
        assertThat(errors).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "Jan 01 10:00:00 db1 mongod[812]: ",
                "<30>1 2026-01-01T10:00:00Z db1 mongod 812 - [meta sequenceId=\"1\"] ",
                "mongo-1  | ",
                "\033[36mmongo-1  | \033[0m",
                TIME + " ",
                "[pod/mongo-0/mongod] " + TIME + " ",
                TIME + " stdout F ",
                "mongod.log.1:"
            })
    void removesThePrefixOfEachLine(String prefix) throws IOException {
        assertReadsEveryEntry(lines(entry -> prefix + entry));
    }

    @Test
    void joinsTheLinesThatAContainerRuntimeSplit() throws IOException {
        assertReadsEveryEntry(
                lines(entry -> docker(entry.substring(0, 99)) + "\n" + docker(entry.substring(99) + "\n")));
        String split = lines(entry ->
                TIME + " stdout P " + entry.substring(0, 99) + "\n" + TIME + " stdout F " + entry.substring(99));
        assertReadsEveryEntry(split);
        read(split + "damaged\n");
        assertThat(errors).singleElement().asString().contains("mongod.log:7: skipped");
    }

    @Test
    void readsTheJsonOfJournald() throws IOException {
        assertReadsEveryEntry(lines(entry -> "{\"_PID\":\"812\",\"MESSAGE\":" + Formats.quote(entry) + "}"));
    }

    @Test
    void readsTheReplyOfGetLog() throws IOException {
        assertReadsEveryEntry(ENTRIES.stream()
                .map(Formats::quote)
                .collect(Collectors.joining(",", "{\"totalLinesWritten\":3,\"log\":[", "],\"ok\":1}")));
        String shell = ENTRIES.stream()
                .map(entry -> "    '" + entry.replace("\\", "\\\\").replace("'", "\\'") + "\\n'")
                .collect(Collectors.joining(",\n", "[\n", "\n  ]"));
        assertReadsEveryEntry(shell);
        assertReadsEveryEntry("{\n  totalLinesWritten: Long('3'),\n  log: " + shell + ",\n  ok: 1\n}\n");
    }

    @Test
    void theLinesOfOtherProgramsCostNoEntry() throws IOException {
        assertThat(read("-- Boot 1f --\n" + lines(entry -> "api-1  | {\"msg\":\"it's up\"}\nmongo-1  | " + entry)))
                .hasSize(ENTRIES.size());
        assertThat(errors).hasSize(4);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ' '                                                                   | is empty
            2019-03-01T10:00:00.000+0000 I COMMAND  [conn1] command shop.c 120ms  | text log of MongoDB 4.2
            {"MESSAGE": null}                                                     | run it with --all
            {"find": "c"}                                                         | no msg field
            {"log": "{", "stream": "stdout"}                                      | ends inside a log entry
            BZh91AY&SY                                                            | bzip2
            LPKSHHRH                                                              | journalctl
            """)
    void anUnreadableFileNamesTheCause(String text, String cause) {
        assertThatThrownBy(() -> read(text)).isInstanceOf(LabException.class).hasMessageContaining(cause);
    }
}
