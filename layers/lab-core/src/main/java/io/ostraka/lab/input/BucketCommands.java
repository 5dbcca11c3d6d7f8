package io.ostraka.lab.input;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Recovers the operations on a sharded time series, which MongoDB's shards record as operations on its buckets. */
@NullMarked
final class BucketCommands {
    private static final String PREFIX = "system.buckets.";
    private static final String UNPACK = "$_internalUnpackBucket";
    private static final String INTERNAL_COMPARISON = "$_internalExpr";
    private static final String META = "meta";

    private BucketCommands() {}

    /** Returns the time series that a router rewrote a command for. Direct uses of the buckets have none. */
    static Optional<String> timeSeries(String name, BsonDocument command) {
        return command.get(name) instanceof BsonString collection
                        && collection.getValue().startsWith(PREFIX)
                        && (command.containsKey("isTimeseriesNamespace") || readsMeasurements(command))
                ? Optional.of(collection.getValue().substring(PREFIX.length()))
                : Optional.empty();
    }

    private static boolean readsMeasurements(BsonDocument command) {
        return command.containsKey("shardVersion")
                && stages(command).stream().anyMatch(stage -> stage.containsKey(UNPACK) || stage.containsKey("$group"));
    }

    /**
     * Returns the command in the fields of the measurements. Returns nothing for a pipeline that groups whole buckets,
     * because it does not name the metaField.
     */
    static Optional<BsonDocument> onMeasurements(BsonDocument command) {
        if (!command.containsKey("pipeline")) {
            return Optional.of(command);
        }
        List<BsonDocument> stages = stages(command);
        for (int i = 0; i < stages.size(); i++) {
            if (stages.get(i).get(UNPACK) instanceof BsonDocument unpack) {
                BsonArray pipeline = new BsonArray();
                if (stages.getFirst().get("$match") instanceof BsonDocument filter
                        && unpack.get("metaField") instanceof BsonString metaField) {
                    pipeline.add(new BsonDocument(
                            "$match", metadataFilter(withPublicOperators(filter), metaField.getValue())));
                }
                if (unpack.get("eventFilter") instanceof BsonDocument filter) {
                    pipeline.add(new BsonDocument("$match", withPublicOperators(filter)));
                }
                stages.subList(i + 1, stages.size()).forEach(stage -> pipeline.add(withOrdinarySort(stage)));
                return Optional.of(command.clone().append("pipeline", pipeline));
            }
        }
        return Optional.empty();
    }

    private static BsonDocument withOrdinarySort(BsonDocument stage) {
        return stage.get("$_internalBoundedSort") instanceof BsonDocument sort
                ? new BsonDocument("$sort", sort.getDocument("sortKey"))
                : stage;
    }

    /** Keeps the conditions on metadata. Those on a bucket's bounds only repeat the {@code eventFilter}. */
    private static BsonDocument metadataFilter(BsonDocument filter, String metaField) {
        BsonDocument kept = new BsonDocument();
        filter.forEach((field, condition) -> {
            if (field.equals("$expr")
                    && !new BsonDocument(field, condition).toJson().contains("\"$control.")) {
                kept.put(field, renameMetadata(condition, metaField));
            } else if ((field + ".").startsWith(META + ".")) {
                kept.put(metaField + field.substring(META.length()), condition);
            } else if (field.equals("$and") || field.equals("$or")) {
                List<BsonDocument> parts = condition.asArray().stream()
                        .map(part -> metadataFilter(part.asDocument(), metaField))
                        .filter(part -> !part.isEmpty())
                        .toList();
                if (field.equals("$and")
                        ? !parts.isEmpty()
                        : parts.size() == condition.asArray().size()) {
                    kept.put(field, new BsonArray(parts));
                }
            }
        });
        return kept;
    }

    private static BsonValue renameMetadata(BsonValue expression, String metaField) {
        return switch (expression) {
            case BsonString path
            when (path.getValue() + ".").startsWith("$" + META + ".") ->
                new BsonString("$" + metaField + path.getValue().substring(1 + META.length()));
            case BsonArray array ->
                new BsonArray(array.stream()
                        .map(each -> renameMetadata(each, metaField))
                        .toList());
            case BsonDocument document
            when !document.containsKey("$const") -> {
                BsonDocument renamed = document.clone();
                renamed.replaceAll((_, value) -> renameMetadata(value, metaField));
                yield renamed;
            }
            default -> expression;
        };
    }

    /** Replaces the comparisons that MongoDB derives from {@code $expr}, such as {@code $_internalExprGt}. */
    private static BsonDocument withPublicOperators(BsonDocument filter) {
        BsonDocument result = new BsonDocument();
        filter.forEach((field, value) -> result.put(
                field.startsWith(INTERNAL_COMPARISON)
                        ? "$" + field.substring(INTERNAL_COMPARISON.length()).toLowerCase(Locale.ROOT)
                        : field,
                switch (value) {
                    case BsonDocument document -> withPublicOperators(document);
                    case BsonArray array ->
                        new BsonArray(array.stream()
                                .map(each -> each.isDocument() ? withPublicOperators(each.asDocument()) : each)
                                .toList());
                    default -> value;
                }));
        return result;
    }

    private static List<BsonDocument> stages(BsonDocument command) {
        return command.getArray("pipeline", new BsonArray()).stream()
                .map(BsonValue::asDocument)
                .toList();
    }
}
