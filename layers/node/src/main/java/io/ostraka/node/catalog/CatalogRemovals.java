package io.ostraka.node.catalog;

import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The collections and indexes that a catalog change has removed. Everything that a member keeps in memory for a
 * collection or index must go with it, or be pruned by the member's hourly cache expiry.
 *
 * @param idents the dropped collections and indexes
 * @param names the names whose collection was dropped, renamed or replaced
 */
@NullMarked
public record CatalogRemovals(Set<Integer> idents, List<Namespace> names) {
    public static CatalogRemovals between(Catalog before, Catalog after) {
        Set<Integer> idents = new HashSet<>();
        List<Namespace> names = new ArrayList<>();
        for (CollectionEntry entry : before.notIn(after)) {
            Stream.concat(Stream.of(entry.ident()), entry.indexes().stream().map(IndexEntry::ident))
                    .filter(ident -> !after.uses(ident))
                    .forEach(idents::add);
            if (after.find(entry.namespace())
                    .filter(now -> now.ident() == entry.ident())
                    .isEmpty()) {
                names.add(entry.namespace());
            }
        }
        return new CatalogRemovals(idents, names);
    }

    public boolean isEmpty() {
        return idents.isEmpty() && names.isEmpty();
    }
}
