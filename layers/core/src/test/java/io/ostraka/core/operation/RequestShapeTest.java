package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestShapeTest {
    private static RequestShape shape(String request) {
        return RequestShape.of("d", RawDocument.of(BsonDocument.parse(request)));
    }

    private static String hashOfStage(String stage, String value) {
        return shape("{aggregate: 'c', pipeline: [" + stage.replace("@", value) + "]}")
                .hash();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "{find: 'c'} | 79E8613BFF5EB74AE0EFC5149C01E0700CDC5BF9DD63316907CE6546B3F081DD",
                "{find: 'c', filter: {a: 1, b: {$in: [1]}, $or: [{c: /x/}, {d: null}]}, sort: {a: -1}, skip: 1, limit: 2} | 0561CF8B5925211DA1B1D8CBD108A98433F961AFD10EB2978DBF7A5A04118E73",
                "{find: 'c', filter: {$expr: {$eq: ['$a', '$$v']}}, let: {v: 'x'}, collation: {locale: 'fr', strength: 1}} | 5AF1D8941FD80D7A8D5DEE16F3433CC06CAC3ABFB9DB011003B74FEE7864FEAE",
                "{find: 'c', projection: {a: 1, b: {c: true}, _id: 0, d: '$e', s: {$meta: 'textScore'}}} | A0173999F9A19FD4BC4F46ADAEDC1C2F0C29ACA8D381662AB2A62A65CD1F190E",
                "{distinct: 'c', key: 'a', query: {b: {$date: 0}}} | 019E53F206347EF7F9259420DB143623B34369E96B0520B84D4AF4CB91306AF5",
                "{aggregate: 'c', pipeline: [{$match: {a: 1}}, {$group: {_id: '$b', n: {$sum: '$c'}}}, {$sort: {n: -1}}, {$limit: 5}]} | 0D8AD6F8966625E49AF55D1318C8CC079EB2DDBE803290419C44F98DCCA7D5A9",
                "{aggregate: 'c', pipeline: [{$lookup: {from: 'o', as: 'x', let: {k: '$k'}, pipeline: [{$match: {a: 1}}]}}]} | FE2466B6BAB8FE73D14B299D7B2A7981E6047921E6E76CED1F89EEBF00DE0F18",
                "{aggregate: 'c', pipeline: [{$facet: {a: [{$count: 'n'}], b: [{$unset: ['x', 'y']}, {$project: {z: 0}}]}}]} | E6AB19AD9C255E436F7CC7C6576A359F9CB18EFB62C0BB4B0A8737DA21D7278B",
                "{aggregate: 'c', pipeline: [{$unwind: {path: '$a', preserveNullAndEmptyArrays: true}}, {$unionWith: 'o'}]} | BDEFD99C958C31D2668B4D8D77D639C7571B84BBE0F497B9E6ECB1A0740C12C5",
                "{aggregate: 'c', pipeline: [{$set: {a: {$map: {input: '$a', as: 'e', in: '$$e.x'}}}}, {$merge: {into: 'o', on: ['k']}}]} | F0F46FC45D542F4A19DA57DFCAB5FD596084247E7352AD6AA1C028D29E66A34B",
                "{aggregate: 1, pipeline: [{$changeStream: {fullDocument: 'updateLookup'}}]} | 199317FA49C9FE3F58EEF5018C952AEC88E9D6CAF8FCC828E484E390CA49615B"
            })
    void shapesWithoutConstantsKeepTheHashOfRelease070(String request, String hash) {
        assertThat(shape(request).hash()).isEqualTo(hash);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$match: {$expr: {$eq: ['$user', @]}}}",
                "{$match: {a: {$in: [{x: 1}, @]}}}",
                "{$set: {from: @, as: {$literal: @}}}",
                "{$project: {a: {$add: ['$a', @]}, b: {$elemMatch: {c: @}}, c: {$slice: @}}}",
                "{$group: {_id: {field: @}, n: {$sum: @}}}",
                "{$group: {_id: null, a: {$push: {field: @, sortBy: @}}}}",
                "{$replaceWith: {method: @, body: @, lang: @, as: @}}",
                "{$replaceRoot: {newRoot: {a: @}}}",
                "{$lookup: {from: 'o', as: 'o', let: {v: @}, pipeline: [{$set: {a: @}}]}}",
                "{$graphLookup: {from: 'o', startWith: @, restrictSearchWithMatch: {a: @}}}",
                "{$facet: {a: [{$sample: {size: @}}]}}",
                "{$geoNear: {near: {type: 'Point', coordinates: [@, 1]}, query: {a: @}, distanceField: 'd'}}",
                "{$search: {compound: {must: [{equals: {path: 'a', value: @}}]}}}",
                "{$search: {equals: {path: 'a', value: {path: @, index: @}}}}",
                "{$search: {moreLikeThis: {like: [{path: @, sort: @}]}}}",
                "{$searchMeta: {facet: {facets: {path: {path: 'a', boundaries: [@]}, index: {default: @}}}}}",
                "{$vectorSearch: {path: 'v', queryVector: [@], filter: {a: @}}}",
                "{$documents: [{a: @}]}",
                "{$changeStream: {resumeAfter: {_data: @}}}"
            })
    void constantsDoNotCount(String stage) {
        assertThat(hashOfStage(stage, "1")).isEqualTo(hashOfStage(stage, "2.5"));
        assertThat(hashOfStage(stage, "[1, 2]")).isEqualTo(hashOfStage(stage, "[3]"));
        // A string in this position would be an option.
        if (!stage.contains("$sample")) {
            assertThat(hashOfStage(stage, "'a'")).isEqualTo(hashOfStage(stage, "'b'"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$group: {_id: '$@', n: {$sum: 1}}}",
                "{$match: {$expr: {$in: [1, ['$@', 2]]}}}",
                "{$lookup: {from: '@', as: 'o', pipeline: []}}",
                "{$set: {a: {$getField: {field: '@', input: '$b'}}}}",
                "{$set: {a: {$function: {body: '@', args: [], lang: 'js'}}}}",
                "{$group: {_id: null, a: {$top: {sortBy: {'@': 1}, output: '$b'}}}}",
                "{$search: {text: {path: '@', query: 'x'}}}",
                "{$count: '@'}"
            })
    void namesCount(String stage) {
        assertThat(hashOfStage(stage, "a")).isNotEqualTo(hashOfStage(stage, "b"));
    }

    @Test
    void theTextHasNoValuesAndIsBounded() {
        RequestShape find =
                shape("{find: 'c', filter: {'a.b': /x/, $expr: {$lt: ['$c', 7]}}, sort: {d: -1}, limit: 1}");
        assertThat(find.text(100)).isEqualTo("{\"a.b\": /?/, $expr: {$lt: [\"$c\", ?]}} sort {d: -1}");
        assertThat(find.text(10)).isEqualTo("{\"a.b\": /…");
    }

    @Test
    void aFindByIdReportsAHashOnlyAsPartOfARoutedQuery() {
        RawDocument find = RawDocument.of(BsonDocument.parse("{find: 'c', filter: {_id: 1}}"));
        assertThat(RequestShape.of("d", find).reportedHash()).isEmpty();
        assertThat(RequestShape.routed("d", find, "AB").reportedHash()).contains("AB");
    }
}
