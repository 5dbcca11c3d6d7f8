package io.ostraka.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class LocalityTagsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a:1 | {use: 'reports'} | {use: 'reports', locality: 'dc1'}",
                "a:1 | {locality: 'old'} | {locality: 'dc1'}",
                "b:1 | {locality: 'old', use: 'reports'} | {use: 'reports'}",
                "external:1 | {locality: 'own'} | {locality: 'own'}"
            })
    void onlyTheLocalityOfListedMembersChanges(String address, String before, String after) {
        LocalityTags tags =
                new LocalityTags(List.of(new LocalityTags.Entry("a:1", "dc1"), new LocalityTags.Entry("b:1", "")));
        assertThat(tags.tag(member(address, before))).isEqualTo(member(address, after));
    }

    private static ReplicaSetConfig.Member member(String address, String tags) {
        return new ReplicaSetConfig.Member(
                1, address, 2, /* votes= */ true, /* hidden= */ false, BsonDocument.parse(tags));
    }
}
