package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Enforces {@code fullDocumentBeforeChange: "required"} for the change events that a stream does not filter out. */
@NullMarked
final class RequiredPreImages {
    private static final String FIELD = "fullDocumentBeforeChange";

    /** The leading stages and conditions that do not refer to the pre-image. */
    private final Pipeline filter;

    RequiredPreImages(List<RawDocument> stages, Variables variables) {
        List<RawDocument> independent = new ArrayList<>();
        for (RawDocument stage : stages) {
            if (stage.get("$match") instanceof BsonDocument match) {
                addIndependent(match, independent);
            } else if (readsPreImage(stage.toBson())) {
                break;
            } else {
                independent.add(stage);
            }
        }
        filter = Pipeline.parse(independent, variables);
    }

    private static void addIndependent(BsonDocument match, List<RawDocument> stages) {
        match.forEach((name, value) -> {
            BsonDocument condition = new BsonDocument(name, value);
            if (name.equals("$and")) {
                value.asArray().forEach(branch -> addIndependent(branch.asDocument(), stages));
            } else if (!readsPreImage(condition)) {
                stages.add(RawDocument.of(new BsonDocument("$match", condition)));
            }
        });
    }

    private static boolean readsPreImage(BsonDocument source) {
        return new String(RawDocument.of(source).toByteArray(), StandardCharsets.ISO_8859_1).contains(FIELD);
    }

    void check(RawDocument event, RunContext context) {
        RawCursor image = event.find(FIELD);
        if (image == null || image.isDocument()) {
            return;
        }
        try (DocumentStream selected = filter.open(DocumentStream.of(List.of(event)), context)) {
            if (selected.next() != null) {
                throw ErrorCode.NO_MATCHING_DOCUMENT.because(
                        "Change stream was configured to require a pre-image for all update, delete and replace events, but the"
                                + " pre-image was not found for event %s: enable changeStreamPreAndPostImages on %s with"
                                + " collMod, and resume after this event",
                        event.get("_id"), event.get("ns"));
            }
        }
    }
}
