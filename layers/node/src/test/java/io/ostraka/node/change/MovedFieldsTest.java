package io.ostraka.node.change;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The expected fields are those of MongoDB 8.0's change events. Each letter is a field. */
class MovedFieldsTest {
    @ParameterizedTest
    @CsvSource({"bac,ac", "acb,b", "cab,ab", "cba,ba", "xabc,xabc", "axc,xc", "abxc,xc"})
    void aPipelineUpdateReportsMovedFields(String after, String reported) {
        BsonDocument paths = Difference.between(document("abc"), document(after), RawDocument.EMPTY)
                .toBson()
                .getDocument(UpdatedPaths.FIELD);
        assertThat(paths.getArray(UpdatedPaths.UPDATED).stream()
                        .map(path -> UpdatedPaths.text(path.asArray().getFirst())))
                .containsExactly(reported.split(""));
    }

    private static RawDocument document(String fields) {
        BsonDocument document = new BsonDocument();
        fields.chars().forEach(name -> document.append(Character.toString(name), new BsonInt32(name)));
        return RawDocument.of(document);
    }
}
