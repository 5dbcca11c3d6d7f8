package io.ostraka.lab.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.input.ShellJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.json.JsonWriterSettings;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InputTest {
    private static final List<BsonDocument> DOCUMENTS = IntStream.range(0, 60)
            .mapToObj(i -> new BsonDocument("_id", new BsonObjectId(new ObjectId("6700000000000000000001" + (10 + i))))
                    .append("city", new BsonString("Köln }{\" " + i % 5))
                    .append("n", new BsonInt64((1L << 40) + i % 7))
                    .append("items", BsonArray.parse("[{a: 1}, {a: 2}]")))
            .toList();
    private static final String LINES =
            DOCUMENTS.stream().map(document -> document.toJson() + "\n").collect(Collectors.joining());

    @TempDir
    Path directory;

    private LabRun documents(byte[] content, Object... options) throws IOException {
        return LabRun.of(Stream.concat(
                        Stream.of(
                                "--json",
                                "--key",
                                "{city: 1, n: 1}",
                                "--documents",
                                Files.write(directory.resolve("c.json"), content)),
                        Stream.of(options))
                .toArray());
    }

    private LabRun queries(String content) throws IOException {
        return documents(LINES.getBytes(UTF_8), "--queries", Files.writeString(directory.resolve("q.log"), content));
    }

    @Test
    void suggestsTheIdOfAReference() throws IOException {
        String documents = IntStream.range(0, 600)
                .mapToObj(i -> "{_id: " + i + ", owner: {$ref: 'owners', $id: " + i * 7 % 200 + "}}\n")
                .collect(Collectors.joining());
        String queries = IntStream.range(0, 50)
                .mapToObj(i -> "{find: 'c', filter: {'owner.$id': " + i * 4 + "}}\n")
                .collect(Collectors.joining());
        LabRun run = LabRun.of(
                "--json",
                "--documents",
                Files.writeString(directory.resolve("c.json"), documents),
                "--queries",
                Files.writeString(directory.resolve("q.log"), queries));
        assertThat(run.bestKey()).contains("owner.$id");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "[1]"})
    void ignoresTheChildrenOfAVeryLongName(String value) throws IOException {
        String children =
                IntStream.range(0, 10_000).mapToObj(i -> "f" + i + ": " + value).collect(Collectors.joining(", "));
        String wide = "{\"" + "x".repeat(4_000_000) + "\": {" + children + "}}\n";
        assertThat(documents((LINES + wide).getBytes(UTF_8)).exitCode()).isZero();
    }

    private static byte[] encode(String form) {
        String pretty = DOCUMENTS.stream()
                .map(document -> document.toJson(
                        JsonWriterSettings.builder().indent(true).build()))
                .collect(Collectors.joining(",\n", "[\n", "\n]"));
        return switch (form) {
            case "bson" -> {
                ByteArrayOutputStream dump = new ByteArrayOutputStream();
                DOCUMENTS.forEach(
                        document -> dump.writeBytes(RawDocument.of(document).toByteArray()));
                yield dump.toByteArray();
            }
            case "array" -> ("[" + LINES.strip().replace('\n', ',') + "]").getBytes(UTF_8);
            case "pretty" -> pretty.getBytes(UTF_8);
            case "unindented" -> pretty.replaceAll("\n +", "\n").getBytes(UTF_8);
            case "windows" ->
                ("\uFEFF// export\n" + LINES).replace("\n", "\r\n\r\n").getBytes(UTF_8);
            case "shell" ->
                LINES.replaceAll("\\{\"\\$oid\": \"(\\w+)\"}", "ObjectId('$1')")
                        .replaceAll("\"n\": (\\d+)", "n: Long('$1')")
                        .getBytes(UTF_8);
            default -> LINES.getBytes(Charset.forName(form));
        };
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bson",
                "array",
                "pretty",
                "unindented",
                "windows",
                "shell",
                "UTF-16",
                "X-UTF-32LE-BOM",
                "x-UTF-16LE-BOM"
            })
    void everyFormGivesTheSameReport(String form) throws IOException {
        Document expected = documents(LINES.getBytes(UTF_8)).json();
        assertThat(documents(encode(form)).json()).isEqualTo(expected);
        assertThat(documents(gzip(encode(form))).json()).isEqualTo(expected);
    }

    /** Compresses each part as a gzip member of its own. */
    private static byte[] gzip(byte[]... parts) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            try (OutputStream gzip = new GZIPOutputStream(compressed)) {
                gzip.write(part);
            }
        }
        return compressed.toByteArray();
    }

    @Test
    void concatenatedGzipIsReadCompletelyOrRejected() throws IOException {
        byte[] both = gzip(encode("bson"), encode("bson"));
        assertThat(documents(both).json()).containsEntry("documents", Document.parse("{total: 120, sampled: 120}"));
        int second = both.length / 2;
        assertThat(documents(Arrays.copyOf(both, second + 6)).err()).contains("truncated");
        assertThat(documents(Arrays.copyOf(both, second + 20)).err()).contains("truncated");
        both[second] = 'X';
        assertThat(documents(both).err()).contains("cannot read", "after a valid");
    }

    @Test
    void binaryInputIsNotReportedAsBadJson() throws IOException {
        byte[] dump = encode("bson");
        dump[3] = 0x7f;
        assertThat(documents(dump).err()).contains("valid BSON document").doesNotContain("skipped");
        assertThat(documents("PK\3\4".getBytes(UTF_8)).err()).contains("is a zip file");
        assertThat(documents("BZh91AY&SY".getBytes(UTF_8)).err()).contains("is a bzip2 file");
        assertThat(documents(encode("UTF-16LE")).err()).contains("UTF-16 without a byte order mark");
    }

    @Test
    void anEmptyMetadataFileIsReported() throws IOException {
        Files.createFile(directory.resolve("c.metadata.json"));
        assertThat(documents(encode("bson")).out()).contains("c.metadata.json lists no indexes");
    }

    @Test
    void aLogThatStartsWithZerosIsRead() throws IOException {
        assertThat(queries("\0".repeat(5_000) + "{find: 'c'}").json()).containsEntry("skippedRecords", 0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{",
                "{\"a\": [",
                "{\"a\": \"open",
                "{\"a\": }",
                "connected to: localhost",
                "[1, 2]",
                "{a: ObjectId('x')}",
                "{a: {$date: 'soon'}}",
                "{'a\\u0000': 1}"
            })
    void aBadLineIsReportedAndCostsNoOtherLine(String line) throws IOException {
        LabRun run = documents((LINES + line + "\n" + LINES).getBytes(UTF_8));
        assertThat(run.err()).contains("c.json:61: skipped");
        assertThat(run.json())
                .containsEntry("skippedRecords", 1)
                .containsEntry("documents", Document.parse("{total: 120, sampled: 120}"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$date: '1970-01-01 00:00:01Z'}",
                "{$date: '1970-01-01T02:00:01+0200'}",
                "ISODate('1970-01-01T00:00:01')",
                "new Date('1970-01-01T00:00:01Z')"
            })
    void readsCommonDateSpellings(String date) {
        assertThat(ShellJson.parse("{t: " + date + "}").getDateTime("t").getValue())
                .isEqualTo(1_000);
    }

    @Test
    void aTruncatedDumpIsReported() throws IOException {
        byte[] dump = encode("bson");
        assertThat(documents(Arrays.copyOf(dump, dump.length - 3)).err()).contains("ends inside a BSON document");
        assertThat(documents(Arrays.copyOf(dump, 9)).err()).contains("ends inside a BSON document");
    }

    @Test
    void eachStatementOfEachQueryFormatCountsOnce() throws IOException {
        LabRun run = queries("""
                {msg: 'Connection accepted', attr: {}}
                {msg: 'Slow query', attr: {type: 'command', ns: 'shop.other', command: {find: 'other'}}}
                {msg: 'Slow query', ctx: 'conn1', attr: {type: 'update', ns: 'shop.c', command: {q: {a: 1}, u: {}}, durationMillis: 120}}
                {msg: 'Slow query', ctx: 'conn1', attr: {type: 'command', ns: 'shop.$cmd', command: {update: 'c', updates: [{q: {a: 1}, u: {}}]}}}
                {msg: 'Slow query', attr: {type: 'command', ns: 'shop.c', command: {find: 'c'}}, truncated: {command: {}}}
                {msg: 'Slow query', attr: {type: 'command', ns: 'shop.$cmd', command: '{"count": "c", "query": {"b": 1}}'}}
                {op: 'remove', ns: 'shop.c', command: {q: {c: 1}, limit: 1}}
                {op: 'getmore', ns: 'shop.c', command: {getMore: 1, collection: 'c'}}
                {ns: 'shop.c', cmdName: 'aggregate', cmd: {filter: {d: 1}, collation: {}}}
                {aggregate: 'c', pipeline: [{$match: {e: {$gt: 1}}}, {$sort: {e: -1}}, {$onlyInAtlas: {}}]}
                {bulkWrite: 1, ops: [{insert: 0, document: {}}, {delete: 0, filter: {f: 1}}], nsInfo: [{ns: 'shop.c'}]}
                {find: 'c', filter: {g: {$nonsense: 1}}}
                {msg: 'Slow query', attr: {type: 'msg', ns: 'shop.c', command: {update: 0, filter: {h: 1}, updateMods: {}}}}
                {op: 'update', ns: 'shop.c', command: {update: 'c', updates: []}, omittedStatements: 4}
                """);
        assertThat(run.best().get("targeting", Document.class).getList("shapes", Document.class))
                .extracting(shape -> shape.get("count") + " " + shape.get("shape"))
                .containsExactly(
                        "1 update {a: ?}",
                        "1 count {b: ?}",
                        "1 delete {c: ?}",
                        "1 aggregate {d: ?}",
                        "1 aggregate {e: {$gt: ?}} sort {e: -1}",
                        "1 delete {f: ?}",
                        "1 update {h: ?}");
        assertThat(run.json()).containsEntry("collection", "shop.c");
        assertThat(run.out()).contains("the fastest took 120 ms", "incompletely: 5");
        assertThat(run.err()).contains("q.log:12: skipped");
    }

    @Test
    void anAmbiguousLogNeedsACollection() throws IOException {
        assertThat(queries("{find: 'x'}\n{find: 'y'}").err()).contains("choose one with --collection");
    }

    @Test
    void withoutQueriesTargetingIsUnknown() throws IOException {
        LabRun run = documents(LINES.getBytes(UTF_8));
        assertThat(run.best()).containsEntry("targeting", null);
        assertThat(run.out()).contains("cannot be judged");
    }

    @ParameterizedTest
    @CsvSource({
        "--size, 500, 2",
        "--shards, 1, 2",
        "--key, {a: -1}, 2",
        "--key, a, 2",
        "--recipe, logs, 2",
        "--tenant, typo, 1",
        "--time, items, 1"
    })
    void aBadOptionIsNamed(String option, String value, int exitCode) throws IOException {
        LabRun run = documents(LINES.getBytes(UTF_8), option, value);
        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.err()).contains(option).doesNotContain("Exception");
        assertThat(run.out()).isEmpty();
    }

    @Test
    void theReportNeverOverwritesAnInput() throws IOException {
        assertThat(documents(LINES.getBytes(UTF_8), "--html", directory.resolve("c.json"))
                        .exitCode())
                .isEqualTo(2);
        assertThat(Files.readString(directory.resolve("c.json"))).isEqualTo(LINES);
    }

    @ParameterizedTest
    @ValueSource(strings = {",", ";", "\t"})
    void csvGivesTheSameRankingAsJson(String separator) throws IOException {
        String rows = DOCUMENTS.stream()
                .map(document -> String.join(
                        separator,
                        "ObjectId(" + document.getObjectId("_id").getValue() + ")",
                        '"' + document.getString("city").getValue().replace("\"", "\"\"") + '"',
                        String.valueOf(document.getInt64("n").getValue()),
                        "\"[{a: 1}, {a: 2}]\"\r\n"))
                .collect(Collectors.joining());
        assertThat(documents(("\uFEFF" + String.join(separator, "_id", "city", "n", "items\r\n") + rows)
                                .getBytes(UTF_8))
                        .best())
                .isEqualTo(documents(LINES.getBytes(UTF_8)).best());
    }

    private LabRun orders(String header, IntFunction<String> row, String end) throws IOException {
        String rows = IntStream.range(0, 200).mapToObj(row).collect(Collectors.joining("\n"));
        return LabRun.of(
                "--json",
                "--documents",
                Files.writeString(directory.resolve("c.csv"), header + "\n" + rows + "\n" + end));
    }

    private static String order(int i, String datePattern, String separator, String decimal) {
        return String.join(
                separator,
                '"'
                        + LocalDate.of(2026, 1, 1)
                                .plusDays(i)
                                .format(DateTimeFormatter.ofPattern(datePattern, Locale.US))
                        + '"',
                "c" + i * 7_919 % 101,
                i * 31 % 97 + decimal + "5");
    }

    private static BsonValue ranking(LabRun run) {
        assertThat(run.exitCode()).as(run.err()).isZero();
        return BsonDocument.parse(run.out()).getArray("candidates");
    }

    private LabRun cleanOrders(String header, String end) throws IOException {
        return orders(header, i -> order(i, "yyyy-MM-dd", ",", "."), end);
    }

    @ParameterizedTest
    @ValueSource(strings = {"d MMM yyyy", "MMMM d, yyyy", "dd-MMM-yyyy", "yyyy/M/d"})
    void csvDatesWithAKnownOrderGiveTheRankingOfIsoDates(String pattern) throws IOException {
        LabRun run = orders("day,customer,price", i -> order(i, pattern, ",", "."), "");
        assertThat(ranking(run)).isEqualTo(ranking(cleanOrders("day,customer,price", "")));
        assertThat(run.out()).contains("dates were converted to ISO dates");
    }

    @ParameterizedTest
    @ValueSource(strings = {"dd/MM/yyyy", "M/d/yy", "dd-MM-yyyy", "d-MMM-yy"})
    void csvDatesWithoutAKnownOrderAreRejected(String pattern) throws IOException {
        assertThat(orders("day,customer,price", i -> order(i, pattern, ",", "."), "")
                        .err())
                .contains("has no known order");
    }

    @Test
    void csvDecimalCommasAreNumbers() throws IOException {
        LabRun run = orders("day;customer;price", i -> order(i, "yyyy-MM-dd", ";", ","), "");
        assertThat(ranking(run)).isEqualTo(ranking(cleanOrders("day,customer,price", "")));
        assertThat(run.out()).contains("read as decimal separators");
    }

    @ParameterizedTest
    @ValueSource(strings = {".", "\u00a0"})
    void csvThousandsSeparatorsAreIgnored(String separator) throws IOException {
        BsonValue expected = ranking(orders("n,price", i -> (i * 37 % 90 + 1) + "250," + i % 7 + ".5", ""));
        assertThat(ranking(orders("n;price", i -> (i * 37 % 90 + 1) + separator + "250;" + i % 7 + ",5", "")))
                .isEqualTo(expected);
    }

    @Test
    void csvNumbersThatAreReadAsTextAreReported() throws IOException {
        assertThat(orders("n,price", i -> (i == 50 ? "#DIV/0!" : i) + ",$" + i, "")
                        .out())
                .contains("'n' has both numbers and text", "'price', numbers with a unit were read as text");
    }

    @Test
    void csvTotalsAreNoDocument() throws IOException {
        LabRun run = cleanOrders("day,customer,price", "Total,,9700.0\n");
        assertThat(ranking(run)).isEqualTo(ranking(cleanOrders("day,customer,price", "")));
        assertThat(run.out()).contains("holds totals");
    }

    @Test
    void csvWhoseFirstRowDescribesANumberIsAccepted() throws IOException {
        LabRun run = cleanOrders("day,customer,price\nunknown,walk-in,about 239.56", "");
        assertThat(run.err()).doesNotContain("second header");
        assertThat(run.out()).contains("has both numbers and text");
    }

    @Test
    void csvWithASecondHeaderIsRejected() throws IOException {
        assertThat(cleanOrders("Order,Buyer,Payment\nday,customer,price", "").err())
                .contains("c.csv:2: this line looks like a second header");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tags[0],tags[1]", "tags.0,tags.1"})
    void csvColumnsWithPositionsAreAnArray(String columns) throws IOException {
        BsonValue expected = ranking(orders("n,tags", i -> i + ",\"['a" + i + "', 'b']\"", ""));
        assertThat(ranking(orders("n," + columns, i -> i + ",a" + i + ",b", "")))
                .isEqualTo(expected);
    }

    @Test
    void csvWithoutAHeaderIsRejected() throws IOException {
        assertThat(documents("1,a\n2,b\n3,c\n".getBytes(UTF_8)).err()).contains("must name each field");
    }

    @Test
    void timeSeriesBucketsAreRejected() throws IOException {
        assertThat(documents("{control: {min: {t: 1}, max: {t: 2}}, data: {}}\n"
                                .repeat(3)
                                .getBytes(UTF_8))
                        .err())
                .contains("time series buckets; use --uri");
    }
}
