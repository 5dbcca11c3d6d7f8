package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks which joins and transactions a plan keeps on one shard. Writes are logged as MongoDB logs document sequences. */
@Tag("long")
class LocalityTest {
    private static final String SESSION = "lsid: {id: 1}, txnNumber: #, autocommit: false";

    @TempDir
    Path directory;

    private static String entry(String type, String collection, String command) {
        return String.format(
                Locale.ROOT,
                "{msg: 'Slow query', ctx: 'conn1', attr: {type: '%s', ns: 'shop.%s', command: {%s}}}%n",
                type,
                collection,
                command);
    }

    private static String update(String id) {
        return entry("update", "accounts", "q: {_id: " + id + "}, u: {$inc: {n: 1}}")
                + entry("command", "$cmd", "update: 'accounts', " + SESSION);
    }

    private static String insert(String collection) {
        return entry("command", collection, "insert: '" + collection + "', " + SESSION);
    }

    private Path write(String file, String template) throws IOException {
        return Files.write(
                directory.resolve(file),
                IntStream.range(1_000, 2_000)
                        .mapToObj(i -> template.replace("#", String.valueOf(i)))
                        .toList());
    }

    private LabRun plan(String field, String id, String log) throws IOException {
        write("accounts.json", "{_id: " + id + "}");
        write("entries.json", "{" + field + ": " + id + "}");
        return LabRun.of("--database=shop", "--dump", directory, "--queries", write("app.log", log), "--json");
    }

    @Test
    void aTransferBetweenAccountsSpansShards() throws IOException {
        assertThat(plan("accountId", "#", update("#") + update("-#")).json().get("transactions", Document.class))
                .containsEntry("total", 1_000)
                .containsEntry("acrossShards", 750);
    }

    @ParameterizedTest
    @CsvSource({"account_id, #, 0", "owner, ObjectId('65000000000000000000#'), 0", "amount, #, 750"})
    void infersTheFieldOfOmittedDocuments(String field, String id, int acrossShards) throws IOException {
        LabRun run = plan(field, id, update(id) + insert("entries"));
        assertThat(run.json().get("transactions", Document.class)).containsEntry("acrossShards", acrossShards);
        assertThat(run.out()).contains("The log omits the documents");
    }

    @Test
    void qualifiesTheShareIfFiltersAreMissing() throws IOException {
        var _ = plan(
                "accountId",
                "#",
                entry("command", "accounts", "find: 'accounts', filter: {_id: #}, " + SESSION)
                        + entry("command", "$cmd", "bulkWrite: 1, " + SESSION));
        assertThat(LabRun.of("--database=shop", "--dump", directory, "--queries", directory.resolve("app.log"))
                        .out())
                .contains("The real share can be much higher", "incompletely: 1,000");
    }

    @Test
    void aJoinIgnoresTheDefaultCollationOfTheJoinedCollection() throws IOException {
        Files.writeString(
                directory.resolve("entries.metadata.json"), "{options: {collation: {locale: 'en'}}, indexes: []}");
        String join =
                "{aggregate: 'accounts', pipeline: [{$match: {_id: 'a#'}}, {$lookup: {from: 'entries', localField: '_id', foreignField: 'accountId', as: 'e'}}]}";
        assertThat(plan("accountId", "'a#'", join).out())
                .contains("colocateWith", "simple")
                .doesNotContain("$lookup in");
    }

    @Test
    void colocatesForTransactionsThatOnlyInsert() throws IOException {
        assertThat(plan("accountId", "#", insert("accounts") + insert("entries"))
                        .out())
                .contains("colocateWith");
    }

    @ParameterizedTest
    @CsvSource({"simple, 0", "en, 1000"})
    void aJoinUnderACollationSpansShards(String locale, int acrossShards) throws IOException {
        String join = "{aggregate: 'accounts', collation: {locale: '" + locale + "'}, pipeline: [{$match: {_id: #}},"
                + " {$lookup: {from: 'entries', localField: '_id', foreignField: 'accountId', as: 'e'}}]}";
        assertThat(plan("accountId", "#", join).json().get("joins", Document.class))
                .containsEntry("acrossShards", acrossShards);
    }
}
