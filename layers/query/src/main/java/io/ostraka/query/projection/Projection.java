package io.ostraka.query.projection;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.run.Metadata;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonDocument;

/**
 * What is left of a document, or added to it: a tree over its fields. Immutable; {@link Projector} runs it.
 *
 * @param mode what becomes of fields the tree does not name
 * @param source as the client wrote it, for explain and for other shards
 */
public record Projection(Mode mode, Branch root, BsonDocument source) {
    /** Each nested path repeats the names of its parents. Beyond this total, no index covers the projection. */
    private static final long MAX_REPEATED_PATH_LENGTH = 1 << 20;

    public enum Mode {
        /** Only what is named stays. */
        INCLUSION,
        /** What is named goes, or is changed; the rest stays. */
        EXCLUSION
    }

    /** What happens to one field. */
    public sealed interface Node {}

    public record Keep() implements Node {}

    public record Drop() implements Node {}

    public record Computed(Expression expression) implements Node {}

    /** {@code $slice} of a find: from {@code skip} (from the end if negative), {@code limit} elements. */
    record Slice(int skip, int limit) implements Node {}

    /** {@code $elemMatch} of a find: the first element that alone in its array lets the filter match. */
    record FirstMatch(Filter filter) implements Node {}

    /** {@code "a.$"}: the element the query matched. */
    record Positional() implements Node {}

    /** Fields below a field. */
    public record Branch(Map<String, Node> fields) implements Node {
        public Branch {
            fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
        }

        boolean any(Predicate<Node> test) {
            for (Node node : fields.values()) {
                if (test.test(node) || (node instanceof Branch below && below.any(test))) {
                    return true;
                }
            }
            return false;
        }
    }

    /** A find's projection without variables. */
    public static Projection parseFind(RawDocument document) {
        return parseFind(document, Variables.NONE);
    }

    /** A find's projection; an empty document keeps everything. */
    public static Projection parseFind(RawDocument document, Variables variables) {
        return ProjectionParser.find(document.toBson(), variables);
    }

    /** The operators of a find's projection, beside expressions, sorted. */
    public static List<String> names() {
        return List.of("$", "$elemMatch", "$meta", "$slice");
    }

    /** A {@code $project} stage. */
    public static Projection parseStage(BsonDocument document, Variables variables) {
        return ProjectionParser.stage(document, variables);
    }

    /** An {@code $addFields} or {@code $set} stage, by its name for messages. */
    public static Projection parseAddFields(String stage, BsonDocument document, Variables variables) {
        return ProjectionParser.addFields(stage, document, variables);
    }

    /** The projection that leaves out these paths. */
    public static Projection without(List<String> paths) {
        BsonDocument document = new BsonDocument();
        paths.forEach(path -> document.put(path, new org.bson.BsonInt32(0)));
        return ProjectionParser.stage(document, Variables.NONE);
    }

    /** The paths an inclusion keeps whole, if it does nothing but keep: what a covering index must hold. */
    public Optional<List<FieldPath>> keptPaths() {
        if (mode != Mode.INCLUSION || !onlyKeepsOrDrops() || repeatedLength(root, 0) > MAX_REPEATED_PATH_LENGTH) {
            return Optional.empty();
        }
        List<FieldPath> paths = new ArrayList<>();
        collectKept(root, "", paths);
        return Optional.of(paths);
    }

    /** Whether this has no expressions or operators at any depth. */
    public boolean onlyKeepsOrDrops() {
        return !root.any(node -> !(node instanceof Keep || node instanceof Drop || node instanceof Branch));
    }

    private static long repeatedLength(Branch branch, long prefixLength) {
        long total = prefixLength * branch.fields.size();
        for (Map.Entry<String, Node> field : branch.fields.entrySet()) {
            if (field.getValue() instanceof Branch below) {
                total += repeatedLength(below, prefixLength + field.getKey().length() + 1);
            }
        }
        return total;
    }

    private static void collectKept(Branch branch, String prefix, List<FieldPath> paths) {
        branch.fields.forEach((name, node) -> {
            if (node instanceof Branch below) {
                collectKept(below, prefix + name + ".", paths);
            } else if (node instanceof Keep) {
                paths.add(FieldPath.of(prefix + name));
            }
        });
    }

    /** What of documents it asks for beside what is in them. */
    public Set<Metadata> metadata() {
        return Metadata.named(source);
    }

    /** Whether this is a router's request for whole documents with their metadata. */
    public boolean onlyRequestsMetadata() {
        return !root.fields.isEmpty()
                && root.fields.entrySet().stream()
                        .allMatch(field -> field.getValue() instanceof Computed(Expression.Meta(var metadata))
                                && metadata.field().equals(field.getKey()));
    }

    /** Whether a field is projected with the positional operator. */
    public boolean isPositional() {
        return root.any(node -> node instanceof Positional);
    }

    /** Whether this only names whole top-level fields, which explain calls simple. */
    public boolean isSimple() {
        return root.fields.values().stream().allMatch(node -> node instanceof Keep || node instanceof Drop);
    }
}
