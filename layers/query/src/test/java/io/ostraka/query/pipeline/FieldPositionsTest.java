package io.ostraka.query.pipeline;

import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.TestRun;
import io.ostraka.query.stage.Stage;
import java.util.List;
import org.bson.BsonArray;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FieldPositionsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
    {$unset: 'a'}                  | _id b t a z
    {$set: {a: '$none'}}           | _id a b t z
    {$set: {z: '$$REMOVE'}}        | _id a b z t
    {$project: {a: '$none', b: 1}} | _id b a t z
    """)
    void onlyComputedFieldsKeepTheirPosition(String first, String expected) {
        List<Stage> stages = Pipeline.parse(List.of(doc(first), doc("{$set: {t: 1, a: 2, z: 1}}")))
                .stages();
        assertThat(String.join(
                        " ",
                        Pipeline.applyToOne(stages, doc("{_id: 1, a: 1, b: 1}"), TestRun.CONTEXT)
                                .toBson()
                                .keySet()))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {$set: {'o.x': '$$REMOVE'}}, {$set: {'o.z': 1, 'o.x': 5}}             | {o: {x: 5, y: 2, z: 1}}
            {$unset: 'o.x'}, {$set: {'o.x': 5}}                                   | {o: {y: 2, x: 5}}
            {$set: {o: [{p: '$none', q: 1}, 3]}}, {$set: {'o.p': 5}}              | {o: [{p: 5, q: 1}, {p: 5}]}
            {$replaceWith: {p: '$none', q: 1}}, {$set: {p: 5}}                    | {p: 5, q: 1}
            {$set: {'o.x': '$none'}}, {$replaceWith: '$o'}, {$set: {x: 5}}        | {x: 5, y: 2}
            {$project: {'o.p': '$none', 'o.q': '$o.x'}}, {$set: {'o.p': 3}}       | {o: {p: 3, q: 1}}
            {$set: {o: '$none', b: 1}}, {$project: {o: 1, b: 1}}, {$set: {o: 3}}  | {b: 1, o: 3}
            {$set: {o: '$none', b: 1}}, {$unset: 'o'}, {$set: {o: 3}}             | {o: 3, b: 1}
            """)
    void positionsAreKeptAtAnyDepth(String pipeline, String expected) {
        List<Stage> stages = Pipeline.parse(BsonArray.parse("[" + pipeline + "]").stream()
                        .map(stage -> RawDocument.of(stage.asDocument()))
                        .toList())
                .stages();
        assertThat(Pipeline.applyToOne(stages, doc("{o: {x: 1, y: 2}}"), TestRun.CONTEXT))
                .isEqualTo(doc(expected));
    }
}
