package io.ostraka.node.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class CatalogVersionsTest {
    private static CollectionEntry entry(int ident, Namespace name) {
        return new CollectionEntry(
                ident,
                name,
                new UUID(0, ident),
                new StoredOptions(new BsonDocument()),
                false,
                List.of(),
                Optional.empty(),
                Optional.empty());
    }

    /** Full copies would take over 20 GB. */
    @Test
    void everyVersionOfALargeCatalogFitsInTheHeap() {
        List<Catalog> versions = new ArrayList<>(List.of(Catalog.EMPTY));
        for (int ident = 1; ident <= 20_000; ident++) {
            versions.add(versions.getLast()
                    .with(new CatalogChange.Create(entry(ident, new Namespace("d", "c" + ident)))));
        }
        assertThat(versions.get(5_000).all()).hasSize(5_000);
    }

    @Test
    void randomChangesMatchASortedMap() {
        Random random = new Random(1);
        TreeMap<String, CollectionEntry> expected = new TreeMap<>();
        Catalog catalog = Catalog.EMPTY;
        for (int ident = 1; ident < 2_000; ident++) {
            Namespace name = new Namespace("d" + random.nextInt(12), "c" + random.nextInt(20));
            CollectionEntry old = expected.remove(name.toString());
            assertThat(catalog.find(name)).isEqualTo(Optional.ofNullable(old));
            Catalog before = catalog;
            if (old == null) {
                expected.put(name.toString(), entry(ident, name));
                catalog = catalog.with(new CatalogChange.Create(entry(ident, new Namespace("d1", "new"))))
                        .with(new CatalogChange.Rename(ident, name));
            } else {
                catalog = catalog.with(new CatalogChange.Drop(old.ident()));
                assertThat(catalog.byIdent(old.ident())).isEmpty();
            }
            assertThat(catalog.size()).isEqualTo(expected.size());
            assertThat(catalog.notIn(before))
                    .isEqualTo(catalog.find(name).stream().toList());
            assertThat(before.notIn(catalog))
                    .isEqualTo(before.find(name).stream().toList());
            assertThat(catalog.all()).isEqualTo(List.copyOf(expected.values()));
            assertThat(catalog.ofDatabase("d1"))
                    .isEqualTo(List.copyOf(expected.subMap("d1.", "d1/").values()));
        }
    }

    @Test
    void lookupsFollowChanges() {
        UUID uuid = new UUID(1, 2);
        Catalog both = Catalog.of(
                List.of(
                        CollectionEntry.fresh(1, 2, new Namespace("d", "a"), uuid, new BsonDocument()),
                        CollectionEntry.fresh(3, 4, new Namespace("d", "b"), new UUID(2, 1), new BsonDocument())),
                4);
        assertThat(both.find(new UUID(2, 1))).isEqualTo(both.byIdent(3));
        assertThat(both.all(CollectionTrait.EXPIRING)).isEmpty();

        Catalog changed = both.with(new CatalogChange.SetUuid(3, uuid))
                .with(new CatalogChange.SetOptions(3, BsonDocument.parse("{expireAfterSeconds: 1}")))
                .with(new CatalogChange.Drop(1));
        CollectionEntry kept = changed.byIdent(3).orElseThrow();
        assertThat(changed.find(uuid)).contains(kept);
        assertThat(changed.find(new UUID(2, 1))).isEmpty();
        assertThat(changed.byIndex(4)).contains(kept);
        assertThat(changed.byIndex(2)).isEmpty();
        assertThat(changed.all(CollectionTrait.EXPIRING)).containsExactly(kept);
        assertThat(changed.with(new CatalogChange.DropIndex(3, 4)).uses(4)).isFalse();
        assertThat(changed.with(new CatalogChange.Drop(3)).all(CollectionTrait.EXPIRING))
                .isEmpty();
    }
}
