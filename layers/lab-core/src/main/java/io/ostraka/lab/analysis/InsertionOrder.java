package io.ostraka.lab.analysis;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.lab.simulation.SortedKeys;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * The sample in the order in which its documents were probably inserted.
 *
 * @param basis the evidence for the order, for the report
 */
@NullMarked
record InsertionOrder(Sample sample, String basis) {
    private static final FieldPath ID = FieldPath.of("_id");
    private static final Pattern CREATION_NAME =
            Pattern.compile("(?i)(.*\\.)?(.*(creat|insert).*|@?timestamp|time|ts|date|at)");
    private static final long FIRST_OBJECT_ID_SECONDS =
            Instant.parse("2009-01-01T00:00:00Z").getEpochSecond();

    static InsertionOrder infer(Sample sample, Optional<FieldPath> time) {
        if (time.isPresent()) {
            return by(sample, time.get());
        }
        if (sample.documents().stream().allMatch(document -> isGenerated(document.get(ID)))) {
            return by(sample, ID);
        }
        List<String> dates = FieldProfile.of(sample).values().stream()
                .filter(field -> field.isDate() && field.distinct() > 1)
                .sorted(Comparator.comparingInt(field -> -field.distinct()))
                .map(FieldProfile::path)
                .toList();
        Optional<String> created =
                dates.stream().filter(CREATION_NAME.asMatchPredicate()).findFirst();
        boolean sequentialIds = sample.documents().stream()
                .allMatch(document ->
                        document.get(ID).isNumber() || document.get(ID).isObjectId());
        boolean confirmed = sample.naturalOrder() && sequentialIds && correlation(sample, "_id") > 0.9;
        if (created.isPresent() && !confirmed) {
            return by(sample, FieldPath.of(created.get()));
        }
        if (sample.naturalOrder()) {
            return new InsertionOrder(sample, "the order of the input");
        }
        if (sequentialIds) {
            return by(sample, ID);
        }
        if (!dates.isEmpty()) {
            return by(sample, FieldPath.of(dates.getFirst()));
        }
        List<SampledDocument> shuffled = new ArrayList<>(sample.documents());
        Collections.shuffle(shuffled, new SplittableRandom(1));
        return new InsertionOrder(sample.withDocuments(shuffled), "a random order, so rising keys cannot be detected");
    }

    /** Returns the sample with a rising ObjectId in each document that has no {@code _id}, as an insert would add. */
    Sample withIds() {
        List<SampledDocument> documents = new ArrayList<>();
        for (SampledDocument document : sample.documents()) {
            documents.add(
                    document.fields().find("_id") != null
                            ? document
                            : new SampledDocument(
                                    RawDocument.of(document.fields()
                                            .toBson()
                                            .append(
                                                    "_id",
                                                    new BsonObjectId(new ObjectId(ByteBuffer.allocate(12)
                                                            .putInt(documents.size())
                                                            .array())))),
                                    document.bytes()));
        }
        return sample.withDocuments(documents);
    }

    private static boolean isGenerated(BsonValue id) {
        return id.isObjectId() && id.asObjectId().getValue().getTimestamp() >= FIRST_OBJECT_ID_SECONDS;
    }

    private static double correlation(Sample sample, String field) {
        return new SortedKeys(ShardKey.parse(new BsonDocument(field, new BsonInt32(1))), sample.documents())
                .correlation();
    }

    private static InsertionOrder by(Sample sample, FieldPath field) {
        List<SampledDocument> sorted = sample.documents().stream()
                .map(document -> Map.entry(document.get(field), document))
                .sorted(Map.Entry.comparingByKey(ValueOrder.ORDER))
                .map(Map.Entry::getValue)
                .toList();
        return new InsertionOrder(sample.withDocuments(sorted), "the order of " + Formats.name(field.text()));
    }
}
