package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the weight of writes beside range queries that favor a rising key. */
class LoggedWritesTest {
    private static final String HASHED = "{n: 'hashed'}";

    @TempDir
    Path directory;

    private static String lines(int step, String template) {
        return IntStream.range(0, 1_000 / step)
                .mapToObj(i -> template.replace("#", String.valueOf(i * step)) + "\n")
                .collect(Collectors.joining());
    }

    private LabRun run(String writes) throws IOException {
        Path documents = Files.writeString(directory.resolve("c.json"), lines(1, "{n: #}"));
        Path log = Files.writeString(
                directory.resolve("app.log"), lines(10, "{find: 'c', filter: {n: {$gte: #, $lt: #.5}}}") + writes);
        return LabRun.of(
                "--collection=d.c",
                "--documents",
                documents,
                "--queries",
                log,
                "--time=n",
                "--key={n: 1}",
                "--key=" + HASHED,
                "--json");
    }

    @Test
    void sampledQueriesCountByTheirWeight() throws IOException {
        LabRun run = run(lines(10, "{ns: 'd.c', cmdName: 'delete', cmd: {deletes: [{q: {n: #}}]}, weight: 9}"));
        assertThat(run.best().get("targeting", Document.class).getList("shapes", Document.class))
                .extracting(shape -> shape.get("count"))
                .containsExactly(180, 20);
    }

    @Test
    void omittedInsertsOfABulkWriteCount() throws IOException {
        assertThat(run("{command: {bulkWrite: 1, nsInfo: [{ns: 'd.c'}], ops: [{insert: 0}]}, omittedStatements: 999}")
                        .bestKey())
                .isEqualTo(HASHED);
    }

    @Test
    void insertsCountInTheFormsThatMongoDbReports() throws IOException {
        for (String entry : List.of(
                "{op: 'bulkWrite', ns: 'd.c', command: {insert: 0}, ninserted: 9}",
                "{op: 'bulkWrite', ns: 'd.c', command: {$truncated: ''}, ninserted: 9}",
                "{command: {insert: 'c', writeConcern: {w: 0}}, ninserted: 0}")) {
            assertThat(run(entry).out()).as(entry).doesNotContain("shows no inserts");
        }
    }

    @Test
    void otherCollectionsDoNotHideMissingFilters() throws IOException {
        assertThat(run(lines(20, "{ns: 'd.c', command: 'find of 5000 bytes'}") + lines(1, "{find: 'other'}"))
                        .out())
                .contains("without their filters");
    }

    @Test
    void joinsKeepTheConditionsThatRouteThem() throws IOException {
        assertThat(
                        run("{aggregate: 's', pipeline: [{$unionWith: {coll: 'c', pipeline: [{$unwind: '$a'}, {$match: {n: 1}}]}},"
                                        + " {$graphLookup: {from: 'c', connectToField: 'p', restrictSearchWithMatch: {n: 1}}}]}")
                                .out())
                .contains("$unionWith in s {n: ?}", "$graphLookup in s {n: ?, p: ?}");
    }

    @Test
    void omittedUpdatesCountWithoutMakingTheShownOnesHot() throws IOException {
        LabRun run = run("{command: {update: 'c', updates: [{q: {n: 1}}, {q: {n: 2}}]}, omittedStatements: 999}");
        assertThat(run.out()).contains("1001");
        assertThat(run.problems(HASHED)).isEmpty();
    }

    @Test
    void oneInsertDoesNotHideTheHotShardOfUpserts() throws IOException {
        assertThat(run(lines(1, "{update: 'c', updates: [{q: {n: #}, u: {}, upsert: true}]}") + "{insert: 'c'}")
                        .bestKey())
                .isEqualTo(HASHED);
    }

    @Test
    void manyMissingFiltersQualifyTheRecommendation() throws IOException {
        assertThat(run(lines(10, "{command: {update: 'c'}}")).json().getList("doubts", String.class))
                .anyMatch(doubt -> doubt.contains("without their filters"));
    }

    @Test
    void readsVariablesInATransaction() throws IOException {
        assertThat(
                        run("{delete: 'c', deletes: [{q: {$expr: '$$v'}}], let: {v: 1}, lsid: {}, txnNumber: 1, autocommit: false}")
                                .err())
                .doesNotContain("skipped");
    }
}
