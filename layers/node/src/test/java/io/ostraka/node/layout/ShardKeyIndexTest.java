package io.ostraka.node.layout;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.IndexDefinition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShardKeyIndexTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final KeyRange ALL = new KeyRange(KEY.lowest(), KEY.highest());

    @Test
    void aScanRestartsIfAnArrayMakesAnotherIndexTheBest(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            List<IndexDefinition> indexes = Stream.of(
                            "{key: {k: 1, a: 1, b: 1}, name: 'wide'}", "{key: {k: 1, c: 1}, name: 'narrow'}")
                    .map(json -> IndexDefinition.parse(TestMember.document(json)))
                    .toList();
            test.member().indexes().create(USERS, indexes, test.operation());
            test.insert(USERS, "{_id: 1, k: 1}", "{_id: 2, k: 2}", "{_id: 3, k: 3}");
            byte[] position;
            try (Snapshot snapshot = test.member().snapshot();
                    RecordCursor records = scan(snapshot, Optional.empty())) {
                assertThat(records.next()).isTrue();
                position = records.position();
            }

            test.insert(USERS, "{_id: 4, k: 4, c: [1, 2]}");

            List<Integer> rest = new ArrayList<>();
            try (Snapshot snapshot = test.member().snapshot();
                    RecordCursor records = scan(snapshot, Optional.of(position))) {
                while (records.next()) {
                    rest.add(records.document().find("_id").int32());
                }
            }
            assertThat(rest).containsExactly(1, 2, 3, 4);
        }
    }

    private static RecordCursor scan(Snapshot snapshot, Optional<byte[]> after) {
        return snapshot.stored(snapshot.catalog().get(USERS))
                .requireShardKeyIndex(KEY)
                .scan(ALL, after);
    }
}
