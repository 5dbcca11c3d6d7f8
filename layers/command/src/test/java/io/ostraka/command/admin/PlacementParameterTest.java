package io.ostraka.command.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class PlacementParameterTest {
    @Test
    void anOmittedFieldKeepsItsValue() {
        ClusterParameters parameters = ClusterParameters.NONE
                .with(BsonDocument.parse("{placement: {voters: 4.0}}"))
                .with(BsonDocument.parse("{placement: {preferredLocality: 'dc2'}}"));
        assertThat(ClusterParameters.of(parameters.toStored()).placement()).isEqualTo(new HostPlacement(4, "dc2"));
        assertThat(parameters
                        .with(BsonDocument.parse("{placement: {preferredLocality: ''}}"))
                        .placement())
                .isEqualTo(new HostPlacement(4, ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "{voters: 2}",
                "{voters: 6}",
                "{voters: 3.5}",
                "{voters: NaN}",
                "{voters: '3'}",
                "{preferredLocality: null}",
                "{voters: 3, locality: 'dc1'}"
            })
    void anInvalidValueIsRejected(String value) {
        assertThatThrownBy(() -> HostPlacement.DEFAULT.with(BsonDocument.parse(value)))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).isEqualTo(ErrorCode.BAD_VALUE));
    }
}
