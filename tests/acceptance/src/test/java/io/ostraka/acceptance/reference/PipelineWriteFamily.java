package io.ostraka.acceptance.reference;

import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/** Update pipelines, {@code $merge} and {@code $out}, on unsharded and sharded collections. */
final class PipelineWriteFamily extends AggregationFamily {
    @Override
    public int weight() {
        return 30;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        List<BsonDocument> documents = documents("row", shared.between(1, 4), shared);
        boolean sharded = shared.percent(25);
        Case input;
        if (random.percent(50)) {
            BsonDocument statement = Draw.document("{q: {_id: %s}, upsert: %s}", random.below(3), random.percent(30))
                    .append("u", mostlyValid("updatePipeline", random));
            input = Case.of(
                    documents, Draw.document("{update: '@coll'}").append("updates", new BsonArray(List.of(statement))));
        } else {
            input = Case.of(documents, aggregate(mostlyValid("output", random), random))
                    .withData(OTHER, documents("row", shared.between(1, 4), shared));
        }
        return (sharded ? input.shardedBy(HASHED_ID) : input).with(Case.Trait.WRITES);
    }
}
