package io.ostraka.query.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.bson.BsonArray;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OptimizerTest {
    private static final RunContext CONTEXT =
            new RunContext(0, new BsonTimestamp(), () -> {}, new Random(1), QueryLimits.DEFAULT);
    private static final List<RawDocument> DOCUMENTS = parse("""
        {_id: 1, a: 1, b: [1, 2], c: {d: 1}}, {_id: 2, a: 2, b: [], c: [{d: 2}, {d: 1}]}, {_id: 3, b: 2},
            {_id: 8, a: 9, c: [[1]]}, {_id: 9, a: 8, b: [null]},
        {_id: 6, a: 1.0, c: [{d: [2]}]}, {_id: 7, a: null, c: [1]}, {_id: 4, c: 1, a: [1, 3], b: null}, {_id: 5, a: 1, b: [3, 1], c: {e: 2}}
        """);
    private static final List<RawDocument> STAGES = parse("""
        {$match: {a: 1}}, {$match: {b: 1, _id: {$gt: 1}}}, {$match: {'c.d': 1}}, {$match: {a: null}},
        {$match: {$or: [{a: 2}, {b: 2}]}}, {$match: {$expr: {$eq: ['$a', '$b']}}}, {$match: {}},
        {$match: {$and: [{_id: {$lt: 5}}, {c: {$exists: true}}]}}, {$match: {$jsonSchema: {required: ['a']}}},
        {$match: {_id: 1}}, {$match: {'_id.a': {$in: [1, 3]}}}, {$match: {_id: null}}, {$match: {'_id.d': {$gte: 2}}},
        {$match: {_id: {$type: 'int'}}}, {$match: {$nor: [{a: 1, b: 2}, {'a.d': 2}]}}, {$match: {'_id.a': null}},
        {$group: {_id: {a: '$a', d: '$c.d'}, b: {$sum: 1}}}, {$set: {a: '$c', c: '$a'}}, {$set: {a: '$c.d'}},
        {$project: {a: 1}}, {$project: {_id: 0, b: 1, 'c.d': 1}}, {$project: {a: '$b'}}, {$unset: 'a'}, {$unset: '_id'},
        {$set: {a: '$b'}}, {$set: {'c.d': 1}}, {$set: {b: '$$ROOT'}}, {$project: {a: {$getField: 'c'}}},
        {$unwind: '$b'}, {$unwind: {path: '$c', includeArrayIndex: 'a', preserveNullAndEmptyArrays: true}},
        {$set: {'c.e': 1}}, {$unset: 'c.e'}, {$unwind: '$c.d'}, {$match: {'c.d': null}}, {$match: {'c.e': {$ne: 2}}},
            {$match: {$nor: [{'c.d': 2}, {a: 1, 'c.e': null}]}}, {$match: {$or: [{'c.d': 2}, {a: null}]}},
            {$match: {$expr: {$lte: ['$c.d', []]}}}, {$match: {$expr: {$eq: ['$c.d', []]}}},
            {$redact: {$cond: [{$eq: ['$d', 2]}, '$$PRUNE', '$$DESCEND']}}, {$group: {_id: {a: '$a'}}}, {$match: {'c.0.d': 1}},
        {$unionWith: 'other'}, {$sort: {'c.d': 1}}, {$limit: 2}, {$bucketAuto: {groupBy: '$a', buckets: 2}},
            {$graphLookup: {from: 'other', startWith: {$max: '$a'}, connectFromField: 'x', connectToField: '_id', as: 'c'}},
            {$setWindowFields: {sortBy: {a: 1}, output: {b: {$rank: {}}, c: {$shift: {output: '$_id', by: 2}}}}},
            {$sort: {a: -1}}, {$limit: 3}, {$skip: 1}, {$replaceWith: {a: '$b', c: '$a'}}, {$count: 'a'},
        {$group: {_id: '$a', b: {$push: '$b'}}}, {$sortByCount: '$c'},
        {$group: {_id: 0, a: {$top: {sortBy: {c: -1}, output: '$_id'}}}},
        {$bucket: {groupBy: '$a', boundaries: [0, 2], default: 9, output: {b: {$push: '$c'}}}},
        {$lookup: {from: 'other', localField: 'a', foreignField: '_id', as: 'c'}},
        {$lookup: {from: 'other', let: {v: '$c'}, pipeline: [{$project: {v: '$$v'}}], as: 'b'}},
        {$setWindowFields: {sortBy: {c: 1}, output: {a: {$push: '$b'}}}}, {$facet: {a: [{$sortByCount: '$b'}], b: [{$count: 'n'}]}}
        """);

    @Test
    void optimizedPipelinesReturnTheSameDocuments() {
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            List<RawDocument> stages = random.ints(random.nextInt(2, 6), 0, STAGES.size())
                    .mapToObj(STAGES::get)
                    .toList();
            assertThat(run(Pipeline.optimized(stages, Variables.NONE)))
                    .as("%s", stages)
                    .isIn(allowedResults(stages));
        }
    }

    /** A sort need not keep the order that an earlier one gave to its ties. */
    private static List<List<RawDocument>> allowedResults(List<RawDocument> stages) {
        List<List<RawDocument>> results = new ArrayList<>(List.of(run(Pipeline.parse(stages))));
        List<RawDocument> others =
                stages.stream().filter(stage -> stage.find("$match") == null).toList();
        if (others.size() > 1
                && others.get(0).find("$sort") != null
                && others.get(1).find("$sort") != null) {
            List<RawDocument> rest = new ArrayList<>(stages);
            rest.remove(others.getFirst());
            results.addAll(allowedResults(rest));
        }
        return results;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$project: {k: 1}}",
                "{$addFields: {z: 1}}",
                "{$sort: {z: 1}}",
                "{$unwind: '$z'}",
                "{$lookup: {from: 'o', localField: 'k', foreignField: 'k', as: 'z'}}"
            })
    void aFilterReachesThePlanner(String stage) {
        assertThat(Pipeline.optimized(parse(stage + ", {$match: {k: 5}}"), Variables.NONE)
                        .pushdown()
                        .filter())
                .isEqualTo(Pipeline.parse(parse("{$match: {k: 5}}")).pushdown().filter());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        {$project: {z: '$k'}}, {$match: {'z.y': 5}}                      | {'k.y': 5}
        {$set: {y: '$k'}}, {$set: {z: '$y'}}, {$match: {z: {$ne: null}}} | {k: {$ne: null}}
        {$group: {_id: '$k'}}, {$match: {_id: {$in: [5, 'x']}}}          | {k: {$in: [5, 'x']}}
        {$group: {_id: {y: '$j', z: '$k'}}}, {$match: {'_id.z': 5}}      | {k: 5}
        {$project: {k: 1}}, {$match: {$expr: {$eq: ['$k', 5]}}}          | {$expr: {$eq: ['$k', 5]}}
        {$project: {k: 1}}, {$match: {$expr: {$divide: [1, '$k']}}}      | {}
        {$group: {_id: '$k'}}, {$match: {_id: {$type: 'int'}}}           | {}
        {$project: {z: '$k.y'}}, {$match: {z: 5}}                        | {}
        """)
    void onlyEquivalentConditionsPassRenamesAndGroups(String stages, String filter) {
        assertThat(Pipeline.optimized(parse(stages), Variables.NONE).pushdown().filter())
                .isEqualTo(Pipeline.parse(parse("{$match: " + filter + "}"))
                        .pushdown()
                        .filter());
    }

    private static List<RawDocument> run(Pipeline pipeline) {
        return pipeline.open(
                        DocumentStream.of(DOCUMENTS),
                        CONTEXT.with((_, stages, let) -> Pipeline.parse(stages, Variables.of(let, CONTEXT))
                                .open(DocumentStream.of(DOCUMENTS), CONTEXT)))
                .toList();
    }

    private static List<RawDocument> parse(String documents) {
        return BsonArray.parse("[" + documents + "]").stream()
                .map(each -> RawDocument.of(each.asDocument()))
                .toList();
    }
}
