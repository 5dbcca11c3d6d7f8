package io.ostraka.node.migration;

import static io.ostraka.node.member.TestMember.USERS;
import static io.ostraka.node.member.TestMember.document;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.RecordLog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A search index follows the record log, so it would miss the documents of a table file that is not logged. */
@NullMarked
class IngestedRecordLogTest {
    @Test
    void everyRecordOfAnIngestedTableIsLogged(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            Member member = test.member();
            member.engine().files().setMinTableBytes(1);
            member.collections().create(USERS, withSearchIndex(), test.operation());

            // With three donors, the record numbers of one are not consecutive.
            member.mover()
                    .resharding(new ReshardWriter.Stream(USERS, Optional.empty(), 1, 3, Optional.empty()))
                    .insertCloned(
                            List.of(document("{_id: 1, x: 1}"), document("{_id: 2, x: 2}"), document("{_id: 3, x: 3}")),
                            RawDocument.EMPTY,
                            test.operation());

            assertThat(member.engine().files().ingestedTables()).isOne();
            try (Snapshot snapshot = member.snapshot()) {
                CollectionEntry collection = snapshot.catalog().get(USERS);
                assertThat(new RecordLog(collection.ident()).after(snapshot.store(), new RecordLog.Position(0, 0), 100))
                        .flatMap(RecordLog.Written::numbers)
                        .hasSize(3)
                        .isEqualTo(recordNumbers(snapshot, collection));
            }
        }
    }

    private static CollectionWriter.Definition withSearchIndex() {
        ShardKey key = ShardKey.parse(BsonDocument.parse("{x: 1}")).withLayoutFields(1);
        PlacementVersion version = new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 0, 0);
        return new CollectionWriter.Definition(
                Optional.empty(),
                BsonDocument.parse(
                        "{searchIndexes: [{name: 'default', type: 'search', definition: {mappings: {dynamic: true}}, version: 0}]}"),
                List.of(),
                Optional.of(Ownership.of(key, version, KeyRanges.NONE)));
    }

    private static List<Long> recordNumbers(Snapshot snapshot, CollectionEntry collection) {
        List<Long> numbers = new ArrayList<>();
        try (RecordCursor records = snapshot.stored(collection).scan()) {
            while (records.next()) {
                numbers.add(RecordId.numberAtEnd(records.id().toByteArray()));
            }
        }
        return numbers;
    }
}
