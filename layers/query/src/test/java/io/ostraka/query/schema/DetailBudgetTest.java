package io.ostraka.query.schema;

import static io.ostraka.query.TestRun.CONTEXT;
import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.filter.FilterFailure;
import io.ostraka.query.filter.FilterParser;
import java.util.Collections;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class DetailBudgetTest {
    private static final String LONG = "x".repeat(1 << 20);

    @Test
    void aValueIsNotRepeatedForEveryBrokenRule() {
        RawDocument document = new RawBuilder().put("a", LONG).build();
        assertTruncated("{$or: " + Collections.nCopies(30, "{a: 1}") + "}", document);
        assertTruncated(
                "{$jsonSchema: {anyOf: " + Collections.nCopies(30, "{properties: {a: {type: 'null'}}}") + "}}",
                document);
    }

    @Test
    void aRuleIsNotRepeatedForEveryField() {
        RawBuilder document = new RawBuilder();
        for (int i = 0; i < 30; i++) {
            document.put("f" + i, i);
        }
        assertTruncated(
                "{$jsonSchema: {patternProperties: {f: {type: 'string', title: '" + LONG + "'}}}}", document.build());
    }

    private static void assertTruncated(String validator, RawDocument document) {
        DetailBudget budget = new DetailBudget();
        RawDocument details = RawDocument.of(
                FilterFailure.of(FilterParser.parseStored(doc(validator).toBson()), document, CONTEXT, budget));
        assertThat(details.size()).isBetween(10 << 20, 14 << 20);
        assertThat(budget.isTruncated()).isTrue();
    }
}
