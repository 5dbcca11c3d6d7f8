package io.ostraka.query.pipeline;

import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.query.TestRun;
import io.ostraka.query.stage.Stage;
import java.util.List;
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
}
