package io.ostraka.node.command.maintenance;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class ValidationTest {
    /** Enough for several threads and record ranges. */
    private static final int DOCUMENTS = 10_000;

    @Test
    void parallelScansNameTheDamagedRecords(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            test.insert(
                    USERS,
                    IntStream.rangeClosed(1, DOCUMENTS)
                            .mapToObj(i -> "{_id: " + i + ", a: " + i + ", b: [0, " + i + "]}")
                            .toArray(String[]::new));
            List<IndexDefinition> definitions = Stream.of(
                            "{key: {a: 1}, name: 'a', unique: true}", "{key: {b: 1}, name: 'b'}")
                    .map(spec -> IndexDefinition.parse(TestMember.document(spec)))
                    .toList();
            var _ = test.member().indexes().create(USERS, definitions, test.operation());
            Operation operation = test.operation();
            Validation intact = validate(test, operation);
            assertThat(intact.errors()).isEmpty();
            assertThat(intact.keysPerIndex()).isEqualTo(Map.of("_id_", 10_000L, "a", 10_000L, "b", 20_000L));
            assertThat(operation.examined().work().orElseThrow().what())
                    .as("no second pass")
                    .contains("scanning documents");

            Batch damage = test.member().engine().batch();
            // Swapped keys leave every count unchanged.
            damage.delete(Family.INDEX, entry(test, 5, 5));
            damage.delete(Family.INDEX, entry(test, 6, 6));
            damage.put(Family.INDEX, entry(test, 5, 6), new byte[0]);
            damage.put(Family.INDEX, entry(test, 6, 5), new byte[0]);
            damage.delete(Family.INDEX, entry(test, DOCUMENTS, DOCUMENTS));
            damage.put(Family.INDEX, entry(test, 7, 50_000), new byte[0]);
            damage.put(Family.INDEX, entry(test, -1, 50_001), new byte[0]);
            var _ = test.member().engine().write(damage);
            test.reopen();

            Validation damaged = validate(test, test.operation());
            assertThat(damaged.errors())
                    .containsExactly(
                            "record 5 has no entry in the index a",
                            "record 6 has no entry in the index a",
                            "record 10000 has no entry in the index a",
                            "Unique index a has a duplicate key in records 7 and 50000: {\"key\": [7]}",
                            "the index a has 10001 entries for 10000 keys");
            assertThat(List.of(damaged.records(), damaged.missing(), damaged.extra()))
                    .containsExactly(10_000L, 3L, 1L);

            operation.kill(ErrorCode.INTERRUPTED.because("killed"));
            assertThatThrownBy(() -> validate(test, operation)).hasMessage("killed");
        }
    }

    @Test
    void documentsMayShareAnIdOnlyIfTheirShardKeysDiffer(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            ShardKey key = ShardKey.parse(BsonDocument.parse("{a: 1}"));
            Ownership all = Ownership.of(
                    key,
                    new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 1, 0),
                    KeyRanges.of(List.of(new KeyRange(key.lowest(), key.highest()))));
            var definition =
                    new CollectionWriter.Definition(Optional.empty(), new BsonDocument(), List.of(), Optional.of(all));
            var _ = test.member().collections().create(USERS, definition, test.operation());
            test.insert(USERS, "{_id: 0, a: 1}");

            CollectionEntry collection = test.member().snapshots().catalog().get(USERS);
            Batch damage = test.member().engine().batch();
            for (int number = 2; number <= 3; number++) {
                RawDocument copy = TestMember.document("{_id: 0, a: " + (4 - number) + "}");
                new RecordStore(collection.ident()).put(damage, RecordId.of(number), copy.toByteArray());
                KeyString id = KeyString.of(copy.get("_id"));
                collection.idIndex().store().put(damage, id.bytes(), RecordId.of(number), id.typeBits());
            }
            var _ = test.member().engine().write(damage);

            assertThat(validate(test, test.operation()).errors())
                    .filteredOn(error -> error.contains("duplicate"))
                    .containsExactly("Unique index _id_ has a duplicate key in records 1 and 3: {\"key\": [0]}");
        }
    }

    private static byte[] entry(TestMember test, int value, long record) {
        IndexEntry index =
                test.member().snapshots().catalog().get(USERS).index("a").orElseThrow();
        KeyString key = test.member()
                .writeUnits()
                .indexer()
                .keys(index, TestMember.document("{a: " + value + "}"))
                .keys()
                .iterator()
                .next();
        return new IndexStore(index.ident()).key(key.bytes(), RecordId.of(record));
    }

    private static Validation validate(TestMember test, Operation operation) {
        try (Snapshot snapshot = test.member().snapshot()) {
            return new Validation(
                            snapshot,
                            snapshot.catalog().get(USERS),
                            test.member().writeUnits().indexer(),
                            operation)
                    .run();
        }
    }
}
