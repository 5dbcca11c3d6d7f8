package io.ostraka.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.StoredOptions;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class DocumentOwnershipTest {
    private static final ShardKey KEY = ShardKey.parse(new BsonDocument("k", new BsonInt32(1)));
    private static final ShardKey REFINED =
            ShardKey.parse(new BsonDocument("k", new BsonInt32(1)).append("l", new BsonInt32(1)));
    private static final CollectionEntry UNTRACKED = new CollectionEntry(
            1,
            new Namespace("d", "c"),
            new UUID(1, 1),
            new StoredOptions(new BsonDocument()),
            false,
            List.of(),
            Optional.empty(),
            Optional.empty());
    private static final byte[] INSIDE = {0x30};

    private static CollectionEntry by(ShardKey key, boolean owns) {
        PlacementVersion version = new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 1, 0);
        KeyRanges owned = owns ? KeyRanges.of(List.of(new KeyRange(key.lowest(), key.highest()))) : KeyRanges.NONE;
        return UNTRACKED.withOwnership(Optional.of(Ownership.of(key, version, owned)));
    }

    @Test
    void whoKnowsTheKeyIsToldWhoOwnsIt() {
        assertThat(DocumentOwnership.of(by(KEY, true), by(KEY, true), Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.OWNED);
        assertThat(DocumentOwnership.of(by(KEY, false), by(KEY, true), Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.UNOWNED);
    }

    @Test
    void whoKnewTheCollectionBeforeItWasShardedBeginsAgain() {
        assertThat(DocumentOwnership.of(by(KEY, true), UNTRACKED, Optional.empty()))
                .isEqualTo(DocumentOwnership.BLOCKED);
        assertThat(DocumentOwnership.of(by(KEY, false), UNTRACKED, Optional.empty()))
                .isEqualTo(DocumentOwnership.BLOCKED);
    }

    @Test
    void whoMadeTheKeyByAnotherPatternBeginsAgain() {
        assertThat(DocumentOwnership.of(by(REFINED, true), by(KEY, true), Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.BLOCKED);
    }

    @Test
    void aStatementOfManyThatHasBegunIsNotHeldUp() {
        CollectionEntry now = by(KEY, true);
        Ownership blocked = now.ownership().orElseThrow().block(new KeyRange(KEY.lowest(), KEY.highest()));
        CollectionEntry handedOver = now.withOwnership(Optional.of(blocked));
        assertThat(DocumentOwnership.of(handedOver, now, Optional.of(INSIDE))).isEqualTo(DocumentOwnership.BLOCKED);
        assertThat(DocumentOwnership.ofMany(handedOver, now, Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.OWNED);
        assertThat(DocumentOwnership.ofMany(by(KEY, false), by(KEY, true), Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.UNOWNED);
        assertThat(DocumentOwnership.ofMany(by(REFINED, true), by(KEY, true), Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.BLOCKED);
    }

    @Test
    void whatIsNotShardedIsOwnedByWhoeverHasIt() {
        assertThat(DocumentOwnership.of(UNTRACKED, by(KEY, true), Optional.of(INSIDE)))
                .isEqualTo(DocumentOwnership.OWNED);
        assertThat(DocumentOwnership.of(UNTRACKED, UNTRACKED, Optional.empty())).isEqualTo(DocumentOwnership.OWNED);
    }
}
