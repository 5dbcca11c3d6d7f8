package io.ostraka.acceptance.reference;

import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/** Every expression operator, on constants and on fields. */
final class ExpressionFamily extends AggregationFamily {
    private static final int DOCUMENTS = 10;

    @Override
    public int weight() {
        return 600;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        BsonArray pipeline = new BsonArray(List.of(
                Draw.document("{$match: {_id: %s}}", random.below(DOCUMENTS)),
                new BsonDocument("$replaceWith", new BsonDocument("result", mostlyValid("expression", random)))));
        return Case.of(documents("operands", DOCUMENTS, shared), aggregate(pipeline, random));
    }
}
