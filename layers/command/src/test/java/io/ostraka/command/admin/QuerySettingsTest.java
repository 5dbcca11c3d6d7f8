package io.ostraka.command.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

class QuerySettingsTest {
    private static BsonDocument query(int value) {
        return BsonDocument.parse("{find: 'c', filter: {$expr: {$eq: ['$a', " + value + "]}}, $db: 'd'}");
    }

    private static BsonDocument row(String hash, String settings) {
        return new BsonDocument("queryShapeHash", new BsonString(hash))
                .append("settings", BsonDocument.parse(settings));
    }

    private static final List<BsonDocument> OF_RELEASE_070 = List.of(
            row("01", "{reject: true, rejectFrom: [{appName: 'a', user: ''}]}").append("representativeQuery", query(1)),
            row("02", "{comment: 'x', rejectFrom: [{appName: 'b', user: ''}]}").append("representativeQuery", query(2)),
            row("03", "{reject: true}"));

    @Test
    void storedSettingsAreHashedAgainAndMerged() {
        QuerySettings settings = QuerySettings.of(OF_RELEASE_070);

        assertThatThrownBy(() -> settings.apply("d", RawDocument.of(query(7)), Client.INTERNAL, Optional.empty()))
                .hasMessageContaining("rejected");
        assertThat(settings.byHash().values())
                .map(row -> row.get("settings"))
                .containsExactly(
                        BsonDocument.parse(
                                "{reject: true, rejectFrom: [{appName: 'a', user: ''}, {appName: 'b', user: ''}], comment: 'x'}"),
                        BsonDocument.parse("{reject: true}"));
        assertThat(settings.toStored())
                .as("older routers still need their hashes")
                .map(row -> row.asDocument().getString("queryShapeHash").getValue())
                .containsExactly("01", "02", "03");
    }

    @Test
    void theNewHashRemovesAllFormerShapes() {
        QuerySettings settings = QuerySettings.of(OF_RELEASE_070);
        String hash = settings.byHash().keySet().iterator().next();

        assertThat(settings.with(new QuerySettings.Wanted(hash, Optional.empty(), Optional.empty()))
                        .toStored())
                .containsExactly(OF_RELEASE_070.getLast());
    }

    @Test
    void liftingEachRejectionKeepsTheOtherSettings() {
        QuerySettings settings = QuerySettings.of(OF_RELEASE_070);
        assertThat(settings.rejections()).hasSize(4);

        for (Rejection rejection : settings.rejections()) {
            Optional<BsonDocument> change =
                    Optional.ofNullable(settings.lifting(rejection).getDocument("settings", null));
            settings = settings.with(new QuerySettings.Wanted(rejection.hash(), Optional.empty(), change));
            assertThat(settings.rejections()).doesNotContain(rejection);
        }

        assertThat(settings.byHash().values())
                .map(row -> row.get("settings"))
                .containsExactly(BsonDocument.parse("{comment: 'x'}"));
    }
}
