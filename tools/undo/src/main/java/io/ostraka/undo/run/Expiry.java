package io.ostraka.undo.run;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.RunContext;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.QueryContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonObjectId;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Predicts which documents the TTL indexes of a collection will soon delete. */
@NullMarked
final class Expiry {
    static final Duration HORIZON = Duration.ofHours(1);

    private record Rule(String name, DocumentTest expires) {}

    private final List<Rule> rules = new ArrayList<>();
    private final RunContext context;

    Expiry(CollectionPlan plan) {
        CollectionInfo collection = plan.collection();
        context = QueryContext.create().with(collection.collation());
        BsonDocument options = collection.options();
        Optional<String> timeField =
                Optional.ofNullable(options.getDocument("timeseries", null)).map(series -> text(series, "timeField"));
        add("expireAfterSeconds", timeField.orElse("_id"), options);
        Stream.concat(collection.indexes().stream(), plan.schema().indexes().stream())
                .forEach(index -> add(
                        "the TTL index " + text(index, "name"),
                        index.getDocument("key").getFirstKey(),
                        index));
    }

    private void add(String name, String field, BsonDocument holder) {
        if (holder.get("expireAfterSeconds") instanceof BsonNumber seconds) {
            long cutoff = context.nowMillis()
                    + HORIZON.toMillis()
                    - TimeUnit.SECONDS.toMillis(Math.min(seconds.longValue(), Integer.MAX_VALUE));
            List<BsonDocument> old = new ArrayList<>(List.of(doc(field, doc("$lte", new BsonDateTime(cutoff)))));
            if (field.equals("_id") && cutoff > 0) {
                old.add(doc(
                        field,
                        doc(
                                "$lte",
                                new BsonObjectId(new ObjectId(
                                        HexFormat.of().toHexDigits((int) (cutoff / 1_000)) + "f".repeat(16))))));
            }
            BsonDocument filter =
                    doc("$and", List.of(doc("$or", old), holder.getDocument("partialFilterExpression", doc())));
            rules.add(new Rule(name, FilterCompiler.compile(FilterParser.parse(RawDocument.of(filter)), context)));
        }
    }

    /** Returns what deletes a document within the {@link #HORIZON}. */
    Optional<String> deleterOf(RawDocument document) {
        return rules.stream()
                .filter(rule -> rule.expires().test(document))
                .map(Rule::name)
                .findFirst();
    }
}
