package io.ostraka.node.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.IndexStore;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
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
}
