package io.ostraka.node.catalog;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/** Finds a catalog's collections by index, UUID and trait. Immutable. */
@NullMarked
record CatalogLookups(EntryTree<Key> indexes, EntryTree<Key> uuids, EntryTree<Key> traits) {
    static final CatalogLookups EMPTY = new CatalogLookups(new EntryTree<>(), new EntryTree<>(), new EntryTree<>());

    /** Includes the collection's ident, because collections can share a value. */
    record Key(long value, int ident) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            return value == other.value ? Integer.compare(ident, other.ident) : Long.compare(value, other.value);
        }
    }

    CatalogLookups with(CollectionEntry entry) {
        return change(entry, (tree, key) -> tree.with(key, entry));
    }

    CatalogLookups without(CollectionEntry entry) {
        return change(entry, EntryTree::without);
    }

    private CatalogLookups change(CollectionEntry entry, BiFunction<EntryTree<Key>, Key, EntryTree<Key>> change) {
        EntryTree<Key> nextIndexes = indexes;
        for (IndexEntry index : entry.indexes()) {
            nextIndexes = change.apply(nextIndexes, new Key(index.ident(), entry.ident()));
        }
        EntryTree<Key> nextTraits = traits;
        for (CollectionTrait trait : CollectionTrait.values()) {
            if (trait.appliesTo(entry)) {
                nextTraits = change.apply(nextTraits, new Key(valueOf(trait), entry.ident()));
            }
        }
        return new CatalogLookups(
                nextIndexes, change.apply(uuids, new Key(entry.uuid().hashCode(), entry.ident())), nextTraits);
    }

    Optional<CollectionEntry> byIndex(int index) {
        return Optional.ofNullable(indexes.search(key -> Long.compare(index, key.value())));
    }

    Optional<CollectionEntry> byUuid(UUID uuid) {
        return matching(uuids, uuid.hashCode()).stream()
                .filter(entry -> entry.uuid().equals(uuid))
                .findFirst();
    }

    List<CollectionEntry> byTrait(CollectionTrait trait) {
        return matching(traits, valueOf(trait));
    }

    @SuppressWarnings("EnumOrdinal") // Never stored.
    private static long valueOf(CollectionTrait trait) {
        return trait.ordinal();
    }

    private static List<CollectionEntry> matching(EntryTree<Key> tree, long value) {
        return tree.between(new Key(value, 0), new Key(value + 1, 0));
    }
}
