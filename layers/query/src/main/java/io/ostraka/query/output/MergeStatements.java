package io.ostraka.query.output;

import static io.ostraka.core.error.ErrorCode.MERGE_ON_ARRAY;
import static io.ostraka.core.error.ErrorCode.MERGE_ON_MISSING;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.StoredValues;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * Translates the documents of a {@code $merge} into inserts, or into update statements whose constants {@code c} bind
 * the document to {@code $$new}.
 */
@NullMarked
public final class MergeStatements {
    /** The variable that marks an upsert's supplied document as computed by the server. Its zero timestamps then stay. */
    public static final String COMPUTED = "suppliedIsComputed";

    private final Stage.Merge merge;
    private final List<FieldPath> on;
    private final List<String> onNames;
    private final RunContext context;
    private final Slots slots = new Slots();
    private final Function<PipelineRow, Map<String, BsonValue>> let;
    private final Supplier<ObjectId> ids;

    /**
     * Creates a translator.
     *
     * @param on the fields that identify a target document
     * @param ids generates a missing {@code _id} if it is one of those fields
     */
    public MergeStatements(Stage.Merge merge, List<FieldPath> on, RunContext context, Supplier<ObjectId> ids) {
        this.merge = merge;
        this.on = List.copyOf(on);
        this.onNames = on.stream().map(FieldPath::first).toList();
        this.context = context;
        this.ids = ids;
        this.let = Variables.prepare(merge.let(), slots, context);
    }

    /** Rejects a target in an internal database. */
    public static void checkTarget(Stage writer, String database) {
        if (Set.of("admin", "config", "local").contains(database)) {
            throw location(
                    writer instanceof Stage.Out ? 31321 : 31320, "Cannot write to internal database: %s", database);
        }
    }

    /** Whether documents are inserted, so that a match is an error. */
    public boolean inserts() {
        return merge.matched() == Stage.Merge.Matched.FAIL;
    }

    /** Whether a statement without a match fails with MergeStageNoMatchingDocument. */
    public boolean mustMatch() {
        return merge.notMatched() == Stage.Merge.NotMatched.FAIL;
    }

    /** Validates the {@code on} fields and generates a required {@code _id}. */
    public RawDocument document(RawDocument made) {
        RawDocument document = made;
        if (made.find("_id") == null && on.contains(FieldPath.of("_id"))) {
            document = new RawBuilder(made.size() + 24)
                    .put("_id", new BsonObjectId(ids.get()))
                    .elements(made)
                    .build();
        }
        for (FieldPath path : on) {
            RawCursor value = path.find(document);
            if (value == null || Values.isNullish(StoredValues.decode(value))) {
                throw MERGE_ON_MISSING.because(
                        "$merge write error: 'on' field '%s' cannot be missing, null, undefined or an array", path);
            }
            if (value.isArray()) {
                throw MERGE_ON_ARRAY.because("$merge write error: 'on' field '%s' cannot be an array", path);
            }
        }
        return document;
    }

    /** Whether two results of {@link #document} have the same target, so that their order matters. */
    public boolean repeatsKey(List<RawDocument> documents) {
        Set<KeyString> keys = new HashSet<>();
        for (RawDocument document : documents) {
            KeyStringBuilder key = KeyString.builder();
            on.forEach(path -> key.add(context.collation().fold(path.find(document)), false));
            if (!keys.add(key.build())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the update statement for a result of {@link #document}. */
    public RawDocument statement(RawDocument document) {
        BsonDocument filter = new BsonDocument();
        for (FieldPath path : on) {
            filter.put(path.text(), new BsonDocument("$eq", path.find(document).value()));
        }
        boolean upsert = merge.notMatched() == Stage.Merge.NotMatched.INSERT;
        RawBuilder statement = new RawBuilder(2 * document.size() + 256).put("q", RawDocument.of(filter));
        switch (merge.matched()) {
            case REPLACE -> statement.put("u", document);
            case KEEP_EXISTING ->
                statement.openDocument("u").openDocument("$setOnInsert").close().close();
            case MERGE -> statement.put("u", (BsonValue) merged());
            case PIPELINE -> statement.put("u", (BsonValue) merge.pipeline());
            case FAIL -> throw new IllegalStateException("these are inserted");
        }
        statement.put("upsert", upsert);
        if (merge.matched() != Stage.Merge.Matched.REPLACE) {
            StoredValues.reserve(document);
            statement
                    .openDocument("c")
                    .put("new", merge.matched() == Stage.Merge.Matched.PIPELINE ? document : inUpdateOrder(document));
            let.apply(new PipelineRow(slots, document)).forEach(statement::put);
            if (merge.matched() != Stage.Merge.Matched.PIPELINE) {
                statement.put(COMPUTED, true);
            }
            statement.close();
            if (upsert) {
                statement.put("upsertSupplied", true);
            }
        }
        return statement.build();
    }

    private static BsonArray merged() {
        BsonArray both = new BsonArray(List.of(new BsonString("$$ROOT"), new BsonString("$$new")));
        return new BsonArray(List.of(new BsonDocument("$replaceWith", new BsonDocument("$mergeObjects", both))));
    }

    /** Orders fields as an upsert with {@code $set} creates them: those of {@code on} first, then the rest by name. */
    private RawDocument inUpdateOrder(RawDocument document) {
        List<Map.Entry<String, RawCursor>> fields = new ArrayList<>();
        for (RawCursor field = document.cursor(); field.next(); ) {
            fields.add(Map.entry(field.name(), field.copy()));
        }
        fields.sort(Map.Entry.comparingByKey(Comparator.comparing((String name) -> !name.equals("_id"))
                .thenComparing(name -> !onNames.contains(name))
                .thenComparing(ValueOrder::compareText)));
        RawBuilder ordered = new RawBuilder(document.size());
        fields.forEach(field -> ordered.element(field.getValue()));
        return ordered.build();
    }
}
