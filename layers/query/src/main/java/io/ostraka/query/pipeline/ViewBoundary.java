package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.timeseries.TimeSeries;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Joins a view's stages to those of its reader, so that the reader cannot widen the view or see what it removes. */
@NullMarked
public final class ViewBoundary {
    private static final RawDocument DROP_METADATA = RawDocument.of(new Stage.Untold().toBson());
    private static final Set<String> KEEP_ALL_FIELDS =
            Set.of("$geoNear", "$limit", "$match", "$sample", "$search", "$vectorSearch", "$skip", "$sort");
    private static final Set<String> JOINS = Set.of("$lookup", "$graphLookup", "$unionWith");
    private static final Set<Metadata> REVEAL_FIELDS = Set.of(
            Metadata.INDEX_KEY,
            Metadata.SORT_KEY,
            Metadata.GEO_NEAR_DISTANCE,
            Metadata.VECTOR_SEARCH_SCORE,
            Metadata.SEARCH_SCORE,
            Metadata.SEARCH_HIGHLIGHTS,
            Metadata.SEARCH_SEQUENCE_TOKEN,
            Metadata.SCORE,
            Metadata.SCORE_DETAILS);

    private ViewBoundary() {}

    /**
     * Returns the view's stages followed by the reader's. Metadata that can hold a removed field ends with the view.
     *
     * @param variables the names that the reader binds with {@code let}
     */
    public static List<RawDocument> join(List<RawDocument> view, List<RawDocument> reader, Set<String> variables) {
        MemoryAccount.current().holdExpansion(ParsedSize.of(view));
        if (variables.contains("CURRENT")
                && view.stream()
                        .anyMatch(stage ->
                                new String(stage.toByteArray(), StandardCharsets.ISO_8859_1).contains("$$CURRENT"))) {
            throw ErrorCode.OPTION_NOT_SUPPORTED_ON_VIEW.because(
                    "Cannot bind the variable CURRENT when reading a view that uses it. Rename the variable.");
        }
        SearchMetaVariable.checkReader(view, reader, variables);
        List<RawDocument> all = new ArrayList<>(view);
        all.addAll(reader);
        // Metadata exists only if a stage names it, and the extra stage would block optimizations.
        if (!keepsAllFields(view)
                && all.stream()
                        .anyMatch(stage -> !Collections.disjoint(Metadata.named(stage.toBson()), REVEAL_FIELDS))) {
            all.add(view.size(), DROP_METADATA);
        } else if (view.stream().anyMatch(stage -> "$redact".equals(stage.firstName()))
                && all.stream().allMatch(stage -> Metadata.named(stage.toBson()).isEmpty())) {
            // Keeps the reader's filter behind the $redact, or explain would count the documents with a hidden value.
            all.add(view.size(), DROP_METADATA);
        }
        return all;
    }

    private static boolean keepsAllFields(List<RawDocument> stages) {
        return stages.stream().allMatch(stage -> KEEP_ALL_FIELDS.contains(String.valueOf(stage.firstName())));
    }

    /** Other stages name fields without a {@code $}, as {@code $fill} does, or have pipelines of their own. */
    private static boolean mayQuoteValues(RawDocument stage) {
        String name = String.valueOf(stage.firstName());
        return !(KEEP_ALL_FIELDS.contains(name) || name.equals("$project") || name.equals("$unset")) || computes(stage);
    }

    /** Whether a stage has a field path, a variable or a script. */
    private static boolean computes(RawDocument stage) {
        for (RawCursor field = stage.cursor(); field.next(); ) {
            if (field.nameEquals("$where")
                    || (field.type() == BsonType.STRING
                            ? field.string().startsWith("$")
                            : (field.isDocument() || field.isArray()) && computes(field.document()))) {
                return true;
            }
        }
        return false;
    }

    /** Checks that a request may read a view, and permits the namespaces that the view reads. */
    public static void enter(Permit permit, Namespace view, Namespace source, List<RawDocument> stages) {
        permit.check(view);
        permit.extendTo(source);
        List<Namespace> joined = Pipeline.collectionsNamed(stages).stream()
                .map(name -> new Namespace(source.database(), name))
                .toList();
        joined.forEach(permit::extendTo);
        permit.protectView(
                view, source, joined, !keepsAllFields(stages), stages.stream().anyMatch(ViewBoundary::mayQuoteValues));
        if (permit.visibleFields().containsKey(view)) {
            permit.protectOrder(source, () -> VisibleFields.NONE); // The view that joins this one hides fields.
        } else if (!keepsAllFields(stages) && TimeSeries.behind(view).isEmpty()) {
            permit.protectOrder(source, () -> visibleFields(stages));
        }
        if (!onlyJoins(stages)) {
            joined.forEach(collection -> permit.protectOrder(collection, () -> VisibleFields.NONE));
        }
    }

    /** Whether the stages, and those of their joins, show all fields of the joined documents. */
    private static boolean onlyJoins(List<RawDocument> stages) {
        return stages.stream().allMatch(stage -> {
            String name = String.valueOf(stage.firstName());
            BsonArray nested = stage.get(name) instanceof BsonDocument join && JOINS.contains(name)
                    ? join.getArray("pipeline", new BsonArray())
                    : new BsonArray();
            return (KEEP_ALL_FIELDS.contains(name) || JOINS.contains(name) || name.equals("$unwind"))
                    && onlyJoins(nested.stream()
                            .map(each -> RawDocument.of(each.asDocument()))
                            .toList());
        });
    }

    private static VisibleFields visibleFields(List<RawDocument> view) {
        List<Stage> changing = Pipeline.parse(view).stages().stream()
                .filter(stage -> !(stage instanceof Stage.Untold || stage instanceof Stage.UnionWith))
                .filter(stage -> !KEEP_ALL_FIELDS.contains(stage.toBson().getFirstKey()))
                .toList();
        Predicate<String> kept = field ->
                changing.stream().allMatch(stage -> PathEffect.of(stage, FieldPath.of(field)) == PathEffect.UNCHANGED);
        Set<String> named = new HashSet<>(Set.of("_id"));
        changing.forEach(stage -> collectFields(stage.toBson(), named));
        // No stage can name a field that contains a null character, so this one stands for all unnamed fields.
        boolean keepsOthers = kept.test("\0");
        named.removeIf(field -> kept.test(field) == keepsOthers);
        return new VisibleFields(!keepsOthers, named);
    }

    /** Adds every name or string that could be a top-level field. */
    private static void collectFields(BsonValue value, Set<String> fields) {
        switch (value) {
            case BsonDocument document ->
                document.forEach((name, inner) -> {
                    fields.add(FieldPath.of(name).first());
                    collectFields(inner, fields);
                });
            case BsonArray array -> array.forEach(element -> collectFields(element, fields));
            case BsonString text
            when text.getValue().indexOf(0) < 0 ->
                fields.add(
                        FieldPath.of(text.getValue().replaceFirst("^\\$", "")).first());
            default -> {}
        }
    }

    /** Throws OptionNotSupportedOnView if the reader's collation could change the result of the view's stages. */
    public static void checkCollation(Namespace view, List<RawDocument> stages, Collation own, Collation reader) {
        if (!own.equals(reader)
                && TimeSeries.behind(view).isEmpty()
                && stages.stream().map(RawDocument::toBson).anyMatch(CollationUse::inStage)) {
            throw ErrorCode.OPTION_NOT_SUPPORTED_ON_VIEW.because(
                    "Cannot override a view's default collation: %s has %s", view, own);
        }
    }
}
