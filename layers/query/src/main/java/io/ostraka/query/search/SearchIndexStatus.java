package io.ostraka.query.search;

import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The state of a search index on one member.
 *
 * @param queryable whether this definition or an earlier one can answer searches
 * @param progressPercent the part of the collection that the build has read
 * @param dynamicFields the undeclared paths that have a Lucene field of their own
 * @param documentsOverFieldLimit the documents with a path that found no such field left
 * @param pendingChanges the writes that the next search must index first
 * @param message why the index does not advance, or empty
 */
@NullMarked
public record SearchIndexStatus(
        Phase phase,
        boolean queryable,
        long progressPercent,
        long documents,
        long malformedVectors,
        long oversizedDocuments,
        long dynamicFields,
        long documentsOverFieldLimit,
        long pendingChanges,
        long sizeBytes,
        String message) {
    /** From worst to best. A cluster reports the worst of its shards. */
    public enum Phase {
        FAILED,
        PENDING,
        BUILDING,
        READY
    }

    private static final List<String> DEFINITION_FIELDS =
            List.of("id", "name", "type", "latestVersion", "latestDefinition");

    /** Returns the status of an index that has no files open. */
    public static SearchIndexStatus empty(Phase phase, boolean queryable, String message) {
        return new SearchIndexStatus(phase, queryable, 0, 0, 0, 0, 0, 0, 0, 0, message);
    }

    /** Returns the document of {@code $listSearchIndexes}. */
    public RawDocument toListing(SearchIndexSpec index) {
        BsonDocument listed = new BsonDocument("id", new BsonString(index.id()))
                .append("name", new BsonString(index.name()))
                .append("type", new BsonString(index.type()))
                .append("latestVersion", new BsonInt32(index.version()))
                .append("latestDefinition", index.definition());
        return RawDocument.of(putInto(listed));
    }

    /** Combines the shards' documents into one for each index, with theirs as {@code statusDetail}. */
    public static List<RawDocument> combine(List<RawDocument> ofShards) {
        Map<BsonValue, List<BsonDocument>> byName = new LinkedHashMap<>();
        ofShards.forEach(row ->
                byName.computeIfAbsent(row.get("name"), _ -> new ArrayList<>()).add(row.toBson()));
        return byName.values().stream()
                .map(rows -> {
                    BsonDocument listed = new BsonDocument();
                    DEFINITION_FIELDS.forEach(
                            field -> listed.put(field, rows.getFirst().get(field)));
                    rows.forEach(row -> DEFINITION_FIELDS.forEach(row::remove));
                    SearchIndexStatus total = rows.stream()
                            .map(SearchIndexStatus::parse)
                            .reduce(SearchIndexStatus::plus)
                            .orElseThrow();
                    return RawDocument.of(total.putInto(listed).append("statusDetail", new BsonArray(rows)));
                })
                .toList();
    }

    private SearchIndexStatus plus(SearchIndexStatus other) {
        return new SearchIndexStatus(
                Collections.min(List.of(phase, other.phase)),
                queryable && other.queryable,
                Math.min(progressPercent, other.progressPercent),
                documents + other.documents,
                malformedVectors + other.malformedVectors,
                oversizedDocuments + other.oversizedDocuments,
                Math.max(dynamicFields, other.dynamicFields),
                documentsOverFieldLimit + other.documentsOverFieldLimit,
                pendingChanges + other.pendingChanges,
                sizeBytes + other.sizeBytes,
                message.isEmpty() ? other.message : message);
    }

    private BsonDocument putInto(BsonDocument listed) {
        listed.append("status", new BsonString(phase.name()))
                .append("queryable", BsonBoolean.valueOf(queryable))
                .append("progressPercent", new BsonInt64(progressPercent))
                .append("numDocs", new BsonInt64(documents))
                .append("numMalformedVectors", new BsonInt64(malformedVectors))
                .append("numOversizedDocs", new BsonInt64(oversizedDocuments))
                .append("numDynamicFields", new BsonInt64(dynamicFields))
                .append("numDocsOverFieldLimit", new BsonInt64(documentsOverFieldLimit))
                .append("pendingChanges", new BsonInt64(pendingChanges))
                .append("sizeBytes", new BsonInt64(sizeBytes));
        return message.isEmpty() ? listed : listed.append("message", new BsonString(message));
    }

    private static SearchIndexStatus parse(BsonDocument listed) {
        return new SearchIndexStatus(
                Phase.valueOf(listed.getString("status").getValue()),
                listed.getBoolean("queryable").getValue(),
                listed.getInt64("progressPercent").getValue(),
                listed.getInt64("numDocs").getValue(),
                listed.getInt64("numMalformedVectors").getValue(),
                listed.getInt64("numOversizedDocs").getValue(),
                listed.getInt64("numDynamicFields", new BsonInt64(0)).getValue(),
                listed.getInt64("numDocsOverFieldLimit", new BsonInt64(0)).getValue(),
                listed.getInt64("pendingChanges").getValue(),
                listed.getInt64("sizeBytes").getValue(),
                listed.getString("message", new BsonString("")).getValue());
    }
}
