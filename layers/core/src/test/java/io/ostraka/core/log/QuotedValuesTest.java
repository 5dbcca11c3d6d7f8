package io.ostraka.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotedValuesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Same _id: {"_id": "ann@example.com"}. Change one.    | Same _id: ###. Change one.
            From { k: "a}b" } to { k: "c" } failed               | From ### failed
            Document {"_id": "a value that was trunc             | Document ###
            E11000 index: email_1 dup key: { email: "a" }. More  | E11000 index: email_1 dup key: ###
            Run {balancerStop: 1} first                          | Run {balancerStop: 1} first
            """)
    void removesQuotedDocuments(String message, String kept) {
        assertThat(QuotedValues.remove(message)).isEqualTo(kept);
    }
}
