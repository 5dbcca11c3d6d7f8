package io.ostraka.node.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.Engine;
import io.ostraka.storage.IndexStore;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GarbageSurveyTest {
    private final Random random = new Random(1);

    @Test
    void paddedIndexesAreNotMistakenForDroppedData(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            for (int i = 0; i < 4; i++) {
                create(test, new Namespace("test", "c" + i));
            }
            test.member().engine().flush();
            assertThat(survey(test)).isEmpty();

            Namespace dropped = new Namespace("test", "c1");
            int ident = test.member().snapshots().catalog().get(dropped).ident();
            test.member().collections().change(dropped, test.operation(), (unit, _) -> {
                unit.changes().catalog(new CatalogChange.Drop(ident));
                return true;
            });
            assertThat(survey(test)).anyMatch(garbage -> garbage.kind() == Garbage.Kind.DROPPED);
        }
    }

    private void create(TestMember test, Namespace namespace) {
        test.member().collections().change(namespace, test.operation(), (unit, _) -> {
            unit.changes()
                    .catalog(new CatalogChange.Create(CollectionEntry.fresh(
                            unit.primary().nextIdent(),
                            unit.primary().nextIdent() | IndexStore.PADDED,
                            namespace,
                            new UUID(0, random.nextLong()),
                            new BsonDocument())));
            return true;
        });
        byte[] bytes = new byte[1 << 20];
        random.nextBytes(bytes);
        test.insert(namespace, "{text: '" + Base64.getEncoder().encodeToString(bytes) + "'}");
    }

    private static List<Garbage> survey(TestMember test) {
        try (Snapshot snapshot = test.member().snapshot()) {
            return new GarbageSurvey(test.member().engine(), snapshot, false, new HashMap<>()).run(Set.of());
        }
    }

    @Test
    void aSweepWaitsOnlyForTheSnapshotsThatSeeItsCollection(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            Engine engine = test.member().engine();
            create(test, new Namespace("test", "old"));
            try (Snapshot before = test.member().snapshot()) {
                Namespace later = new Namespace("test", "later");
                create(test, later);
                engine.flush();
                Snapshot during = test.member().snapshot();
                int ident = during.catalog().get(later).ident();
                test.member().collections().change(later, test.operation(), (unit, _) -> {
                    unit.changes().catalog(new CatalogChange.Drop(ident));
                    return true;
                });
                Garbage garbage = survey(test).getFirst();
                BooleanSupplier released = engine.olderSnapshots().closedIf(garbage::isRetainedBy);

                assertThat(garbage.isRetainedBy(before.store())).isFalse();
                assertThat(released.getAsBoolean()).isFalse();
                during.close();
                assertThat(released.getAsBoolean()).isTrue();
            }
        }
    }
}
