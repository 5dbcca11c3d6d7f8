package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Input that can be read but misrepresents the application gets a warning before the result. */
class MisleadingInputTest {
    @TempDir
    Path directory;

    private final List<String> log = new ArrayList<>();

    @BeforeEach
    void export() throws IOException {
        Random random = new Random(1);
        Files.write(
                directory.resolve("orders.json"),
                IntStream.range(0, 1_200)
                        .mapToObj(i -> "{_id: " + i + ", customerId: " + random.nextInt(400) + "}")
                        .toList());
    }

    private void log(int count, long startMillis, long stepMillis, IntFunction<String> attributes) {
        IntStream.range(0, count)
                .forEach(i -> log.add("{t: {$date: '" + Instant.ofEpochMilli(startMillis + i * stepMillis)
                        + "'}, msg: 'Slow query', attr: {ns: 'shop.orders', " + attributes.apply(i) + "}}"));
    }

    private void finds(String filter) {
        log(200, 10_000, 1_000, i -> "command: {find: 'orders', filter: " + filter.replace("N", "" + i) + "}");
    }

    private LabRun run(String input, String... options) throws IOException {
        Path queries = Files.write(directory.resolve("mongod.log"), log);
        Path documents = input.startsWith("--database") ? directory : directory.resolve("orders.json");
        return LabRun.of(Stream.concat(Stream.of(input, "--dump", documents, "--queries", queries), Stream.of(options))
                .toArray());
    }

    private static List<String> warnings(LabRun run) {
        return run.json().getList("inputWarnings", String.class);
    }

    @ParameterizedTest
    @CsvSource({
        "--database=shop, 5, 1000, 4000",
        "--collection=shop.orders, 5, 1000, 4000",
        "--database=shop, 1001, 4, 1"
    })
    @Tag("long")
    void namesABurstAndTheOptionThatExcludesIt(String input, int batches, int stepMillis, int size) throws IOException {
        log(batches, 0, stepMillis, _ -> "command: {insert: 'orders'}, ninserted: " + size);
        finds("{customerId: N}");
        String period = "1970-01-01T00:00:00Z/1970-01-01T00:00:04Z";
        assertThat(warnings(run(input, "--json"))).singleElement().asString().contains("burst", "--exclude " + period);
        assertThat(run(input).out()).containsSubsequence("Check the input", "One burst", "Recommendation");
        LabRun without = run(input, "--json", "--exclude", period);
        assertThat(warnings(without)).isEmpty();
        assertThat(without.out()).contains("--exclude: " + (batches == 5 ? "5" : "1,001"), "shows no inserts");
    }

    @Test
    void regularBatchesAreNoBurst() throws IOException {
        log(20, 10_000, 10_000, _ -> "command: {insert: 'orders'}, ninserted: 1000");
        finds("{customerId: N}");
        assertThat(warnings(run("--database=shop", "--json"))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{find: 'orders', filter: {customerId: '###'}}",
                "{find: '###', filter: {customerId: '###', _id: {$gt: '###', $lt: '###'}}, sort: {_id: '###'}, $db: '###'}",
                "{find: 'orders', filter: {customerId: {$in: ['?number']}}}",
                "{aggregate: '###', pipeline: [{$match: {customerId: '###'}}, {$limit: '###'}]}"
            })
    void aPlaceholderIsNotTakenForAHotValue(String command) throws IOException {
        log(200, 0, 1_000, _ -> "command: " + command);
        LabRun run = run("--collection=shop.orders", "--json");
        assertThat(run.bestKey()).startsWith("{customerId");
        assertThat(warnings(run)).singleElement().asString().contains("100% of the queries are redacted");
        assertThat(run.err()).contains("Warning: The values");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {CUSTOMER_ID: N}       | No sampled document has CUSTOMER_ID, which 100% of the queries use. Did you mean customerId?
            {_id: N, tenant: 1}    | No sampled document has tenant, which 100% of the queries use. Check that
            {customerId: 'N'}      | compare customerId with a value of type string, but the sampled documents have int32
            """)
    void namesAQueriedFieldThatTheDocumentsLack(String filter, String warning) throws IOException {
        finds(filter);
        for (String input : List.of("--collection=shop.orders", "--database=shop")) {
            assertThat(warnings(run(input, "--json")))
                    .singleElement()
                    .asString()
                    .contains(warning);
        }
    }

    @Test
    void aFieldThatQueriesExpectToBeAbsentIsNoProblem() throws IOException {
        finds("{customerId: N, deletedAt: null}");
        assertThat(warnings(run("--collection=shop.orders", "--json"))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {customerId: N} | _id        | it stays broadcast, because it does not select by _id.
            {}              | customerId | it stays broadcast, because no key can target an empty filter.
            {_id: N}        | customerId | a global index on _id would target it; without one, it stays broadcast unless the application knows customerId and adds it to the filter.
            """)
    void aBroadcastGetsItsCostAndOnlyAdviceThatCanBeFollowed(String filter, String key, String advice)
            throws IOException {
        finds(filter);
        assertThat(run("--collection=shop.orders", "--json", "--key={" + key + ": 'hashed'}")
                        .json()
                        .getList("queryChanges", String.class))
                .singleElement()
                .asString()
                .endsWith("it reaches 4 shards and causes 100% of the query requests; " + advice);
    }

    @Test
    void aLogWithoutQueriesOfTheCollectionIsNamed() throws IOException {
        log.add("{msg: 'Connection accepted'}");
        assertThat(warnings(run("--database=shop", "--json")))
                .singleElement()
                .asString()
                .contains("has no queries");
        finds("{customerId: N}");
        assertThat(warnings(run("--collection=shop.Orders", "--json")))
                .singleElement()
                .asString()
                .contains("None of the 200 logged operations", "shop.Orders");
    }

    @Test
    void anUnreadableCollectionIsNotPlannedAsEmpty() throws IOException {
        finds("{customerId: N}");
        Files.writeString(directory.resolve("users.json"), "connection refused\n");
        assertThat(run("--database=shop").err()).contains("users.json has no readable documents", "expected a JSON");
    }
}
