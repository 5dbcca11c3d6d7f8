package io.ostraka.query.index;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/**
 * Which paths a wildcard stands for.
 *
 * @param below what it stands behind; empty for the whole document
 * @param including whether only what is named is meant, else all but that
 * @param named paths, with everything below them
 */
record WildcardFields(Optional<FieldPath> below, boolean including, List<NamedPath> named) {
    private static final NamedPath ID = NamedPath.of(Optional.empty(), "_id");

    /**
     * A path that shares its parent with its siblings.
     *
     * @param parts those that follow the parent
     * @param length the number of parts, including the parent's
     */
    record NamedPath(Optional<NamedPath> parent, List<String> parts, int length) {
        static NamedPath of(Optional<NamedPath> parent, String name) {
            List<String> parts = List.of(name.split("\\.", -1));
            return new NamedPath(parent, parts, parent.map(NamedPath::length).orElse(0) + parts.size());
        }

        /** Whether either path is a prefix of the other. */
        boolean overlaps(FieldPath path) {
            int start = length - parts.size();
            for (int i = start; i < Math.min(path.length(), length); i++) {
                if (!path.part(i).equals(parts.get(i - start))) {
                    return false;
                }
            }
            return parent.isEmpty() || parent.get().overlaps(path);
        }
    }

    WildcardFields {
        named = List.copyOf(named);
    }

    /** Of an index with one wildcard, whose projection is valid. */
    static WildcardFields of(FieldPath path, Optional<RawDocument> projection) {
        if (path.length() > 1) {
            return new WildcardFields(Optional.of(path.prefix(path.length() - 1)), false, List.of());
        }
        if (projection.isEmpty()) {
            return new WildcardFields(Optional.empty(), false, List.of(ID));
        }
        List<NamedPath> kept = new ArrayList<>();
        List<NamedPath> left = new ArrayList<>();
        collect(projection.get().toBson(), Optional.empty(), kept, left);
        boolean including = kept.stream().anyMatch(each -> !each.equals(ID))
                || left.stream().allMatch(ID::equals) && !kept.isEmpty();
        if (including) {
            return new WildcardFields(Optional.empty(), true, kept);
        }
        if (!kept.contains(ID) && !left.contains(ID)) {
            left.add(ID);
        }
        return new WildcardFields(Optional.empty(), false, left);
    }

    private static void collect(
            BsonDocument document, Optional<NamedPath> parent, List<NamedPath> kept, List<NamedPath> left) {
        document.forEach((name, value) -> {
            NamedPath path = NamedPath.of(parent, name);
            if (value.isDocument()) {
                collect(value.asDocument(), Optional.of(path), kept, left);
            } else {
                (Values.isTrue(value) ? kept : left).add(path);
            }
        });
    }

    /** Whether values at a path have keys. */
    boolean has(FieldPath path) {
        if (below.isPresent()) {
            return isAtOrBelow(path, below.get());
        }
        return including == named.stream().anyMatch(each -> each.length() <= path.length() && each.overlaps(path));
    }

    /** Whether values at a path and at all below it have keys. */
    boolean hasAllBelow(FieldPath path) {
        return has(path) && (including || named.stream().noneMatch(each -> each.overlaps(path)));
    }

    /** Whether values at a path, or at one below it, may have keys. */
    boolean mayHaveBelow(FieldPath path) {
        if (has(path)) {
            return true;
        }
        return below.map(path::isPrefixOf)
                .orElseGet(() -> including && named.stream().anyMatch(each -> each.overlaps(path)));
    }

    private static boolean isAtOrBelow(FieldPath path, FieldPath above) {
        return above.equals(path) || above.isPrefixOf(path);
    }
}
