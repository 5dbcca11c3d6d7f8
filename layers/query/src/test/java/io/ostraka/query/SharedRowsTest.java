package io.ostraka.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.testing.Seeds;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;

/** Rows that share large values after {@code $unwind} have the bytes that they would have if each stage encoded them. */
class SharedRowsTest {
    private static final String TEXT = "'" + "x".repeat(3_000) + "'";
    private static final List<String> UNWINDS = List.of(
            "{$unwind: '$a'}",
            "{$unwind: {path: '$o.a', includeArrayIndex: 'o.i'}}",
            "{$unwind: '$o.a'}",
            "{$unwind: {path: '$o.p.a', preserveNullAndEmptyArrays: true}}");
    private static final List<String> STAGES = List.of(
            "{$set: {'o.x': '$a', y: '$o.a'}}",
            "{$set: {'o.p.text': 1, text: '$o.text'}}",
            "{$set: {all: '$$ROOT', o: {inner: '$o', n: 1}}}",
            "{$unset: ['o.text', 'n']}",
            "{$unset: 'text'}",
            "{$set: {y: {z: {text: '$text'}, o: '$o'}}}",
            "{$project: {'o.p': 1, 'o.a': 1, text: 1, n: {$bsonSize: '$$ROOT'}}}",
            "{$match: {'o.a.k': {$ne: 1}, 'o.p.text': {$exists: true}}}",
            "{$match: {'o.p.a': {$ne: 2}}}",
            "{$sort: {'o.a.k': -1, 'o.p.a': -1}}",
            "{$set: {g: {$getField: 'text'}, h: {$getField: {input: '$$ROOT', field: 'n'}}, i: {$getField: 'o.a'}}}",
            "{$replaceWith: {$mergeObjects: ['$$ROOT', {n: 2, z: '$text'}]}}",
            "{$replaceWith: {$mergeObjects: [{first: 1}, '$$ROOT', '$o']}}",
            "{$replaceWith: {$unsetField: {input: '$$ROOT', field: 'a'}}}",
            "{$set: {names: {$map: {input: {$objectToArray: '$$ROOT'}, in: '$$this.k'}}}}",
            "{$group: {_id: '$a', o: {$last: '$o'}, all: {$push: '$$ROOT'}}}");

    private static List<RawDocument> run(List<String> stages, List<RawDocument> input) {
        return Pipeline.parse(TestRun.docs(stages.toString()))
                .open(DocumentStream.of(input), TestRun.CONTEXT)
                .toList();
    }

    @Test
    void aLargeValueCountsOnceHoweverDeepTheChangedFieldIs() {
        String path = "o.".repeat(30) + "n";
        List<RawDocument> input = TestRun.docs("[{a: [1], o: " + "{o: ".repeat(29) + "{n: 1, text: '"
                + "x".repeat(4 << 20) + "'}" + "}".repeat(30) + "]");
        for (String stage : List.of("{$unset: '" + path + "'}", "{$set: {'" + path + "': 2}}")) {
            List<RawDocument> expected = run(List.of(stage), run(List.of("{$unwind: '$a'}"), input));
            assertThat(run(List.of("{$unwind: '$a'}", stage), input).equals(expected))
                    .as(stage)
                    .isTrue();
        }
    }

    @Test
    void nestedPathsAreSetAndRemovedBesideALargeValue() {
        List<String> stages = List.of(
                "{$unwind: '$o.a'}",
                "{$unwind: {path: '$o.a.b', preserveNullAndEmptyArrays: true, includeArrayIndex: 'o.n.i'}}");
        assertThat(run(stages, TestRun.docs("[{o: {a: [{b: [7], c: 1}, {b: [], c: 2}], n: 1, text: " + TEXT + "}}]")))
                .isEqualTo(TestRun.docs("[{o: {a: {b: 7, c: 1}, n: {i: NumberLong(0)}, text: " + TEXT
                        + "}}, {o: {a: {c: 2}, n: {i: null}, text: " + TEXT + "}}]"));
    }

    @Test
    void aViewDoesNotKeepItsDetachedCopyAlive() {
        BsonDocument view = Views.of(TestRun.doc("{o: {text: " + TEXT + "}, a: [" + TEXT + "]}"))
                .asDocument();
        for (BsonValue part : List.of(view.get("o"), view.get("a"))) {
            WeakReference<BsonValue> copy = new WeakReference<>(Views.detach(part));
            System.gc();
            assertThat(copy.refersTo(null)).isTrue();
            assertThat(Views.detach(part)).isSameAs(Views.detach(part));
        }
    }

    @Test
    void randomPipelinesGiveTheResultsOfTheirSingleStages() {
        List<RawDocument> input = new ArrayList<>(TestRun.docs("[{n: 1, a: [1, {k: 2}], text: " + TEXT + ", o: {text: "
                + TEXT + ", a: [{k: 1}, {k: 2}, 3], p: {a: [1, 2], text: " + TEXT + "}, last: 1}, end: true}]"));
        RawDocument first = input.getFirst();
        RawDocument repeated = new RawBuilder()
                .elements(first.find("o").document())
                .put("last", 2)
                .build();
        input.add(new RawBuilder()
                .put("o", repeated)
                .put("n", 1)
                .put("n", 2)
                .element(first.find("a"))
                .build());
        Random random = new Random(Seeds.fresh());
        for (int round = 0; round < 500; round++) {
            List<String> stages = new ArrayList<>(List.of(UNWINDS.get(random.nextInt(UNWINDS.size()))));
            for (int i = random.nextInt(4); i >= 0; i--) {
                List<String> choices = random.nextInt(5) == 0 ? UNWINDS : STAGES;
                stages.add(choices.get(random.nextInt(choices.size())));
            }
            List<RawDocument> expected = input;
            for (String stage : stages) {
                expected = run(List.of(stage), expected);
            }
            assertThat(run(stages, input)).as("%s", stages).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    void aLimitedSortOfSharingRowsKeepsTheOrderOfEqualKeys() {
        Random random = new Random(Seeds.fresh());
        List<RawDocument> input = new ArrayList<>();
        for (int id = 0; id < 6; id++) {
            List<String> lines = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                lines.add("{k: " + (i / 20 + random.nextInt(3)) + ", i: " + i + "}");
            }
            List<String> kept = id % 2 == 0 ? lines : lines.subList(195, 200);
            input.add(TestRun.doc("{_id: " + id + ", a: " + kept + ", text: " + (id % 2 == 0 ? TEXT : "''") + "}"));
        }
        String sort = "{$sort: {'a.k': -1}}";
        for (String stage : List.of("{$set: {n: 1}}", "{$replaceWith: {$mergeObjects: ['$$ROOT', {n: 1}]}}")) {
            List<RawDocument> all = run(List.of(sort), run(List.of("{$unwind: '$a'}", stage), input));
            for (int limit : List.of(1, 7, 90)) {
                assertThat(run(List.of("{$unwind: '$a'}", stage, sort, "{$limit: " + limit + "}"), input))
                        .isEqualTo(all.subList(0, limit));
            }
        }
    }

    @Test
    void getFieldReadsOneFieldOfTheRowByItsLiteralName() {
        String stage = "{$project: {a: {$getField: 'p.q'}, b: {$getField: 'none'}, c: {$getField: ''},"
                + " d: {$let: {vars: {CURRENT: '$p'}, in: {$getField: 'q'}}}}}";
        assertThat(run(List.of(stage), TestRun.docs("[{'p.q': 1, p: {q: 2}, '': 3, q: 4}]")))
                .isEqualTo(TestRun.docs("[{a: 1, c: 3, d: 2}]"));
    }

    @Test
    void replacingTheRootWithOneChangedFieldKeepsTheOthersInOrder() {
        List<RawDocument> input = TestRun.docs("[{_id: 1, 'a.b': 1, a: {b: 2}, c: 3}]");
        String set = "{$replaceWith: {$setField: {input: '$$ROOT', field: %s, value: %s}}}";
        assertThat(run(
                        List.of(
                                String.format(Locale.ROOT, set, "'a.b'", "{k: '$c'}"),
                                String.format(Locale.ROOT, set, "{$literal: '$d'}", "'$a.b'")),
                        input))
                .isEqualTo(TestRun.docs("[{_id: 1, 'a.b': {k: 3}, a: {b: 2}, c: 3, $d: 2}]"));
        assertThat(run(
                        List.of(
                                String.format(Locale.ROOT, set, "'a'", "'$none'"),
                                "{$replaceWith: {$unsetField: {input: '$$ROOT', field: '_id'}}}"),
                        input))
                .isEqualTo(TestRun.docs("[{'a.b': 1, c: 3}]"));
    }
}
