package io.ostraka.query.filter;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonNumber;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Tests a long {@code $or} whose branches each require a value of the same path. It looks up the branches for a document's values, so a
 * list of compound keys costs about as much as an {@code $in}. Thread-safe.
 */
@NullMarked
final class KeyedBranches implements Predicate<PipelineRow> {
    private static final int MIN_BRANCHES = 16;
    private static final int BRANCHES_PER_CHECK = 8;

    private final FieldPath path;
    private final int slot;
    private final Map<KeyString, List<Predicate<PipelineRow>>> byValue = new HashMap<>();
    private final RunContext context;

    private KeyedBranches(FieldPath path, List<Filter> branches, Slots slots, RunContext context) {
        this.path = path;
        this.context = context;
        slot = slots.of(path.first());
        for (Filter branch : branches) {
            byValue.computeIfAbsent(KeyString.of(requireNonNull(required(branch).get(path))), _ -> new ArrayList<>(1))
                    .add(FilterCompiler.compile(branch, slots, context));
        }
    }

    /** Chooses the path with the most values. Returns empty if no path has one in every branch. */
    static Optional<Predicate<PipelineRow>> of(List<Filter> branches, Slots slots, RunContext context) {
        if (branches.size() < MIN_BRANCHES || !context.collation().isSimple()) {
            return Optional.empty();
        }
        Map<FieldPath, Set<BsonValue>> common = new LinkedHashMap<>();
        required(branches.getFirst()).keySet().forEach(each -> common.put(each, new HashSet<>()));
        for (Filter branch : branches) {
            Map<FieldPath, BsonValue> values = required(branch);
            common.keySet().retainAll(values.keySet());
            if (common.isEmpty()) {
                return Optional.empty();
            }
            common.forEach((each, seen) -> seen.add(values.get(each)));
        }
        FieldPath best = Collections.max(
                        common.entrySet(),
                        Comparator.comparingInt(each -> each.getValue().size()))
                .getKey();
        return Optional.of(new KeyedBranches(best, branches, slots, context));
    }

    /** Returns the values that a branch requires, as far as only a value with the same key can equal them. */
    private static Map<FieldPath, BsonValue> required(Filter branch) {
        Map<FieldPath, BsonValue> values = new LinkedHashMap<>();
        for (Filter condition : Filters.conjuncts(branch)) {
            if (condition instanceof Filter.Field(var field, ValueTest.Compare(var comparison, var operand))
                    && comparison == ValueTest.Comparison.EQUAL
                    && (operand instanceof BsonNumber
                            || operand.isString()
                            || operand.isObjectId()
                            || operand.isBinary()
                            || operand.isDateTime())) {
                values.putIfAbsent(field, operand);
            }
        }
        return values;
    }

    @Override
    public boolean test(PipelineRow row) {
        // An array can repeat a value, whose branches must not be tested each time.
        Set<KeyString> tested = new HashSet<>(2);
        return PathWalk.at(row.find(slot, path), path, 0, value -> {
            if (value == null || value.isDocument() || value.isArray()) {
                return false;
            }
            KeyString key = KeyString.builder().add(value, false).build();
            List<Predicate<PipelineRow>> branches = byValue.get(key);
            return branches != null && tested.add(key) && anyMatches(branches, row);
        });
    }

    private boolean anyMatches(List<Predicate<PipelineRow>> branches, PipelineRow row) {
        for (int i = 0; i < branches.size(); i++) {
            if (i % BRANCHES_PER_CHECK == 0) {
                context.interruption().check();
            }
            if (branches.get(i).test(row)) {
                return true;
            }
        }
        return false;
    }
}
