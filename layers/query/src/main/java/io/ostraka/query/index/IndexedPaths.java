package io.ostraka.query.index;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.Filter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The paths on which a document's keys in one index depend. Immutable. */
@NullMarked
public final class IndexedPaths {
    private final List<Predicate<FieldPath>> tests = new ArrayList<>();

    public IndexedPaths(IndexDefinition index) {
        for (IndexField field : index.fields()) {
            switch (index.method()) {
                case AccessMethod.Wildcard(var projection)
                when field.isDerived() -> tests.add(WildcardFields.of(field.path(), projection)::mayHaveBelow);
                case AccessMethod.Text(var rules) when field.isDerived() -> tests.add(rules::dependsOn);
                default -> add(field.path());
            }
        }
        index.partial().ifPresent(this::add);
    }

    /** Whether the keys can differ between two versions of a document, given their {@link ChangedPaths}. */
    public boolean includesAny(Set<FieldPath> changed) {
        for (FieldPath path : changed) {
            for (Predicate<FieldPath> test : tests) {
                if (test.test(path)) {
                    return true;
                }
            }
        }
        return false;
    }

    private void add(Filter filter) {
        switch (filter) {
            case Filter.And(var all) -> all.forEach(this::add);
            case Filter.Or(var any) -> any.forEach(this::add);
            case Filter.Field field -> add(field.path());
            default -> tests.add(_ -> true);
        }
    }

    private void add(FieldPath path) {
        // A number can be an array position, which a changed path omits.
        int length = 1;
        while (length < path.length() && !isNumber(path.part(length))) {
            length++;
        }
        FieldPath read = path.prefix(length);
        tests.add(changed -> changed.isPrefixOf(read) || read.isPrefixOf(changed));
    }

    private static boolean isNumber(String part) {
        return part.chars().allMatch(Character::isDigit);
    }
}
