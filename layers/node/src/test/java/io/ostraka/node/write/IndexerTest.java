package io.ostraka.node.write;

import static io.ostraka.node.member.TestMember.USERS;
import static io.ostraka.node.member.TestMember.document;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.member.TestMember;
import io.ostraka.query.index.IndexDefinition;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IndexerTest {
    @Test
    void anUpdateDerivesOnlyTheKeysOfAffectedIndexesAndOfTheId(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            List<IndexDefinition> indexes = List.of(
                    IndexDefinition.parse(document("{key: {members: 1}, name: 'members'}")),
                    IndexDefinition.parse(document("{key: {views: 1}, name: 'views'}")));
            test.member()
                    .collections()
                    .create(
                            USERS,
                            new CollectionWriter.Definition(
                                    Optional.empty(), new BsonDocument(), indexes, Optional.empty()),
                            test.operation());
            CollectionEntry users = test.member().snapshots().catalog().get(USERS);
            RawDocument before = document("{_id: 1, members: ['a', 'b', 'c'], views: 1}");
            RawDocument after = document("{_id: 1, members: ['a', 'b', 'c'], views: 2}");

            UpdatedKeys keys =
                    test.member().writeUnits().indexer().keys(users, users.recordId(before, 1), before, after);

            assertThat(keys.before()).extracting(index -> index.keys().size()).containsExactly(1, 0, 1);
            assertThat(keys.after()).extracting(index -> index.keys().size()).containsExactly(1, 0, 1);
        }
    }
}
