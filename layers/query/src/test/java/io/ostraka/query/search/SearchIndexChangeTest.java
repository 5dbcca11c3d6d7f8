package io.ostraka.query.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Ids;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Before data format 8, nothing may be stored that release 0.4.0 cannot read. */
class SearchIndexChangeTest {
    private static BsonDocument create(String definition, int format) {
        BsonDocument command =
                BsonDocument.parse("{createSearchIndexes: 'c', indexes: [{definition: " + definition + "}]}");
        return new SearchIndexChange(new Namespace("d", "c"), command)
                .prepare(format, Ids.system())
                .applyTo(new BsonDocument());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{mappings: {}, synonyms: []}",
                "{mappings: {}, analyzer: 'lucene.korean'}",
                "{mappings: {fields: {a: {type: 'token', normalizer: 'none'}}}}",
                "{mappings: {fields: {a: {type: 'document', fields: {b: [{type: 'date'}, {type: 'geo'}]}}}}}"
            })
    void laterSyntaxNeedsFormat8(String definition) {
        assertThatThrownBy(() -> create(definition, 7)).hasMessageContaining("needs data format 8");
        assertThat(SearchIndexSpec.allIn(create(definition, 8))).hasSize(1);
    }

    @Test
    void format7StoresNoId() {
        assertThat(create("{mappings: {dynamic: true}}", 7))
                .isEqualTo(
                        BsonDocument.parse(
                                "{searchIndexes: [{name: 'default', type: 'search', definition: {mappings: {dynamic: true}}, version: 0}]}"));
    }

    @Test
    void aPathCannotBeAStringTwice() {
        assertThatThrownBy(() -> create("{mappings: {fields: {a: [{type: 'string'}, {type: 'string'}]}}}", 7))
                .hasMessageContaining("twice");
    }
}
