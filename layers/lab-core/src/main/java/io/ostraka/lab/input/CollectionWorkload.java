package io.ostraka.lab.input;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Query;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.jspecify.annotations.NullMarked;

/** A bounded sample of one collection's queries, and the counts of its operations. */
@NullMarked
final class CollectionWorkload {
    private static final int MAX_UPDATE_KINDS = 1_000;

    private record WeightedQuery(Query query, double weight) {}

    private record UpdateKind(String shape, List<FieldPath> modified, Set<Query.Flag> flags) {
        static UpdateKind of(Query query) {
            return new UpdateKind(query.shape(), query.modified(), query.flags());
        }
    }

    /** One statement that a key breaks matters however rare it is, so these are kept beside the sample. */
    private final Map<UpdateKind, Query> multiUpdates = new LinkedHashMap<>();

    private long multiUpdateBytesLeft;
    private final Reservoir<WeightedQuery> queries;
    private final Timeline timeline = new Timeline();
    private long inserts;
    private boolean unknownBatchSizes;
    private long incomplete;
    private long fastestMillis = Long.MAX_VALUE;

    CollectionWorkload(int maxQueries, long maxBytes) {
        queries = new Reservoir<>(maxQueries, maxBytes);
        multiUpdateBytesLeft = maxBytes / 4;
    }

    /** Adds a statement, and returns the number of queries or inserted documents that it stands for. */
    long add(LogReader.Statement statement) {
        long before = total() + inserts;
        count(statement);
        long added = total() + inserts - before;
        statement.millis().ifPresent(millis -> timeline.add(millis, added));
        return added;
    }

    Optional<String> burstWarning() {
        return timeline.burstWarning();
    }

    private void count(LogReader.Statement statement) {
        if (statement.isInsert() && isUncounted(statement)) {
            unknownBatchSizes |= statement.documents().isEmpty();
            inserts += Math.max(1, statement.documents().size());
        } else if (statement.isInsert()) {
            unknownBatchSizes |= statement.entry().isString("command")
                    && statement.body().isString("insert")
                    && !statement.entry().containsKey("ninserted")
                    && statement.documents().isEmpty();
            inserts += statement.entry().get("ninserted") instanceof BsonNumber count
                            && !statement.body().containsKey("document")
                    ? count.longValue()
                    : Math.max(statement.weight(), statement.documents().size());
        } else if (statement.truncated()) {
            incomplete +=
                    statement.entry().get("omittedStatements") instanceof BsonNumber count ? count.longValue() : 1;
        } else if (!statement.isSampledJoin()) {
            QueryParser.parse(statement.name(), statement.body(), statement.command())
                    .map(query -> statement.isPerShard() ? query.withFlag(Query.Flag.PER_SHARD) : query)
                    .map(query -> statement.isJoinRequest() ? query.withFlag(Query.Flag.JOIN_REQUEST) : query)
                    .ifPresent(query -> add(query, statement));
            if (statement.entry().get("durationMillis", statement.entry().get("millis")) instanceof BsonNumber millis) {
                fastestMillis = Math.min(fastestMillis, millis.longValue());
            }
        }
    }

    /** MongoDB's mongos logs {@code ninserted: 0} for an unacknowledged insert. */
    private static boolean isUncounted(LogReader.Statement insert) {
        return insert.entry().get("ninserted") instanceof BsonNumber count
                && count.longValue() == 0
                && insert.command().get("writeConcern") instanceof BsonDocument concern
                && concern.get("w") instanceof BsonNumber w
                && w.intValue() == 0;
    }

    void add(JoinParser.ForeignRead read, double weight) {
        queries.add(new WeightedQuery(read.query(), weight), read.bytes());
    }

    private void add(Query query, LogReader.Statement statement) {
        int bytes = RawDocument.of(statement.body()).size();
        WeightedQuery weighted = new WeightedQuery(query, statement.sampleWeight());
        for (int i = 0; i < statement.weight(); i++) {
            queries.add(weighted, bytes);
        }
        if (query.flags().contains(Query.Flag.MULTI)
                && multiUpdates.size() < MAX_UPDATE_KINDS
                && bytes <= multiUpdateBytesLeft
                && multiUpdates.putIfAbsent(UpdateKind.of(query), query) == null) {
            multiUpdateBytesLeft -= bytes;
        }
    }

    List<Query> rareMultiUpdates() {
        Map<UpdateKind, Query> rare = new LinkedHashMap<>(multiUpdates);
        queries().forEach(query -> rare.remove(UpdateKind.of(query)));
        return List.copyOf(rare.values());
    }

    long total() {
        return queries.seen();
    }

    long inserts() {
        return inserts;
    }

    long incomplete() {
        return incomplete;
    }

    long fastestMillis() {
        return fastestMillis;
    }

    /** Returns the sample, with queries repeated or dropped in proportion to their weights. Its size stays the same. */
    List<Query> queries() {
        List<WeightedQuery> sample = queries.values();
        double mean =
                sample.stream().mapToDouble(WeightedQuery::weight).average().orElse(1);
        List<Query> resampled = new ArrayList<>();
        double due = 0;
        for (WeightedQuery each : sample) {
            due += each.weight / mean;
            while (resampled.size() < Math.round(due)) {
                resampled.add(each.query);
            }
        }
        return List.copyOf(resampled);
    }

    /** Notes how a log may misrepresent the workloads that were read from it. */
    static void noteBias(Collection<CollectionWorkload> workloads, LogReader reader, Diagnostics diagnostics) {
        workloads.stream()
                .mapToLong(CollectionWorkload::fastestMillis)
                .filter(millis -> millis != Long.MAX_VALUE)
                .min()
                .ifPresent(
                        millis -> diagnostics.note(
                                "The queries come from a slow-query log or the profiler, and the fastest took " + millis
                                        + " ms. Unless every operation was recorded, this sample is biased against fast queries; configureQueryAnalyzer samples without that bias, except on a time series."));
        reader.excludedRecords()
                .ifPresent(count -> diagnostics.note("Entries left out by --exclude: " + Formats.count(count) + "."));
        if (reader.profiledWithoutSession()) {
            diagnostics.note(
                    "The profiler does not link updates and deletes to their transactions, so more transactions may span shards than reported. Pass a log with --queries to count them.");
        }
        if (workloads.stream().anyMatch(workload -> workload.unknownBatchSizes)) {
            diagnostics.note(
                    "The log does not show how many documents each insert had, so each counts as one. If the application inserts in batches, a hot shard matters more than reported; use the profiler or a log of the current release.");
        }
        if (reader.hasExtrapolatedBatches()) {
            diagnostics.note(
                    "The server logged only a sample of each large batch of writes. The rest is assumed to be like that sample.");
        }
        long omitted = reader.unattributed()
                + workloads.stream().mapToLong(CollectionWorkload::incomplete).sum();
        if (omitted > 0) {
            diagnostics.note(
                    "Operations left out because the server logged them incompletely: " + Formats.count(omitted)
                            + ". Sampled queries are complete, but a time series has none. MongoDB logs updates and deletes in full only on a mongod.");
        }
    }
}
