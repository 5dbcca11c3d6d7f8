package io.ostraka.server.recovery;

import io.ostraka.command.request.cluster.CatalogRequests.CheckMetadataRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.replicaset.MemberCopy;
import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.router.command.GlobalIndexValidation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds what the recovered replica sets disagree on. It changes nothing, and names each comparison that it cannot make. Single use. */
@NullMarked
public final class RecoveryCheck {
    private static final long CALL_TIMEOUT_MILLIS = 60_000;

    /**
     * The result of a check.
     *
     * @param recovered the replica sets that were recovered without the lost hosts, or may have lost writes in the last day
     * @param unchecked the comparisons that could not be made
     */
    public record Report(List<Recovered> recovered, List<Finding> findings, List<String> unchecked) {}

    /** The fields of a replica set's {@link RecoveryRecord}. */
    public record Recovered(String replicaSet, long keptThrough, long resumedAt, boolean mayHaveLostWrites) {}

    /** {@code kind} is {@code migration}, {@code transaction}, {@code metadata} or {@code globalIndex}. */
    public record Finding(String kind, String detail) {}

    private final ClusterServices services;
    private final ClusterClient client;
    private final Survey survey;
    private final Operation operation;
    private final Map<Survey.ReplicaSet, RecoveryRecord> records = new LinkedHashMap<>();
    private final List<Finding> findings = new ArrayList<>();
    private final List<String> unchecked = new ArrayList<>();

    RecoveryCheck(ClusterServices services, ClusterClient client, Survey survey, Operation operation) {
        this.services = services;
        this.client = client;
        this.survey = survey;
        this.operation = operation;
    }

    Report run(List<String> names) {
        Set<String> lost = survey.resolve(names);
        List<Recovered> recovered = new ArrayList<>();
        for (Survey.ReplicaSet set : survey.sets()) {
            MemberCopy copy = survey.primaryOf(set).map(survey.copies()::get).orElse(null);
            if (copy == null) {
                unchecked.add("Replica set " + set.name() + ": it has no primary.");
            } else if (copy.is(MemberCopy.Condition.DETACHED)) {
                unchecked.add("Replica set " + set.name()
                        + ": it is detached from the cluster. See docs/runbooks/rejoin.md.");
            } else if (copy.lastRecovery() != null
                    && survey.mustCheck(
                            copy.lastRecovery(), copy, lost, services.clock().wallMillis())) {
                RecoveryRecord last = copy.lastRecovery();
                records.put(set, last);
                if (last.followsLoss()) {
                    unchecked.add("The migrations and transactions of " + set.name()
                            + " at its previous recovery: only the check of that recovery has listed them.");
                }
                recovered.add(
                        new Recovered(set.name(), last.keptThrough(), last.resumedAt(), last.mayHaveLostWrites()));
            }
        }
        // Replica sets that have all acknowledged writes finish their migrations and transactions as after a failover.
        if (recovered.stream().anyMatch(Recovered::mayHaveLostWrites)) {
            checkMigrations();
            checkTransactions();
            attempt("The metadata", this::checkMetadata);
            attempt("The global indexes", this::checkGlobalIndexes);
        }
        return new Report(recovered, findings, unchecked);
    }

    private boolean mayHaveLostWrites(Survey.ReplicaSet set) {
        RecoveryRecord recovery = records.get(set);
        return recovery != null && recovery.mayHaveLostWrites();
    }

    private void attempt(String subject, Runnable check) {
        try {
            check.run();
        } catch (CommandException e) {
            operation.checkNotCanceled();
            unchecked.add(subject + ": " + e.getMessage());
        }
    }

    private void checkMigrations() {
        Survey.ReplicaSet config = survey.sets().getFirst();
        Set<String> compared = new HashSet<>();
        Set<RecoveryRecord.Mismatch> mismatches = new LinkedHashSet<>();
        for (RecoveryRecord recovery : records.values()) {
            RecoveryRecord.Inspection inspection = recovery.inspection();
            if (inspection != null) {
                compared.addAll(inspection.compared());
                mismatches.addAll(inspection.mismatches());
            }
        }
        for (Survey.ReplicaSet set : survey.sets()) {
            if (set.config() || !(mayHaveLostWrites(set) || mayHaveLostWrites(config))) {
                continue;
            }
            if (!compared.contains(set.shard())) {
                unchecked.add("The migrations of " + set.shard()
                        + ": its ranges could not be compared with the catalog during the recovery.");
            }
            for (RecoveryRecord.Mismatch mismatch : mismatches) {
                if (mismatch.shard().equals(set.shard())) {
                    findings.add(new Finding(
                            "migration",
                            "Shard " + mismatch.shard() + " and the config servers disagreed on its ranges of "
                                    + mismatch.namespace() + ", so documents may be missing or unreachable."));
                }
            }
        }
    }

    private void checkTransactions() {
        Map<String, RecentCommits.Period> periods = new HashMap<>();
        long after = Long.MAX_VALUE;
        long through = 0;
        for (Map.Entry<Survey.ReplicaSet, RecoveryRecord> entry : records.entrySet()) {
            String shard = entry.getKey().shard();
            if (shard != null && entry.getValue().mayHaveLostWrites()) {
                RecentCommits.Period period = TornTransactions.periodOf(entry.getValue());
                periods.put(shard, period);
                if (entry.getValue().inspection() == null) {
                    unchecked.add(
                            "The transactions that " + shard + " had prepared: it was restarted during its recovery.");
                }
                after = Math.min(after, period.after());
                through = Math.max(through, period.through());
            }
        }
        if (periods.isEmpty()) {
            return;
        }
        RawDocument request = RawDocument.of(new RecentCommits.Period(after, through).toCommand());
        Map<String, List<RecentCommits.Commit>> commits = new HashMap<>();
        for (Survey.ReplicaSet set : survey.sets()) {
            String primary = survey.primaryOf(set).orElse(null);
            String shard = set.shard();
            if (shard != null && primary != null) {
                String subject = "The transactions of " + shard;
                attempt(subject, () -> {
                    RecentCommits reply = Records.decode(
                            RecentCommits.class,
                            client.run(primary, "admin", request, limited()).toBson());
                    commits.put(
                            shard,
                            reply.commits().stream()
                                    .map(commit ->
                                            commit.visibleTo(operation.client().permit()))
                                    .toList());
                    if (reply.gap() != null) {
                        unchecked.add(subject + ": " + reply.gap() + ".");
                    }
                });
            }
        }
        TornTransactions.find(periods, commits).forEach(detail -> findings.add(new Finding("transaction", detail)));
    }

    private void checkMetadata() {
        Set<String> databases = databasesOnShards();
        for (BsonDocument stored : services.ofConfig(ClusterCatalog.DATABASES, limited())) {
            databases.add(stored.getString("_id").getValue());
        }
        for (String database : databases) {
            attempt("The metadata of " + database, () -> {
                BsonDocument request =
                        new CheckMetadataRequest(database, true, Optional.empty(), Optional.empty()).toBson();
                for (BsonValue found : services.config().ask(request, limited()).getArray("inconsistencies")) {
                    BsonDocument inconsistency = found.asDocument();
                    findings.add(new Finding(
                            "metadata",
                            inconsistency.getString("description").getValue() + ": "
                                    + inconsistency.getDocument("details").toJson()));
                }
            });
        }
    }

    /** The config servers can have lost the creation of a database. */
    private Set<String> databasesOnShards() {
        RawDocument request = RawDocument.of(
                new BsonDocument("listDatabases", new BsonInt32(1)).append("nameOnly", BsonBoolean.TRUE));
        Set<String> names = new TreeSet<>();
        for (Survey.ReplicaSet set : survey.sets()) {
            String primary = survey.primaryOf(set).orElse(null);
            if (set.shard() != null && primary != null) {
                for (BsonValue database : client.run(primary, "admin", request, limited())
                        .toBson()
                        .getArray("databases")) {
                    names.add(database.asDocument().getString("name").getValue());
                }
            }
        }
        names.removeAll(Set.of("admin", "config", "local"));
        return names;
    }

    private void checkGlobalIndexes() {
        for (BsonDocument stored : services.ofConfig(ClusterCatalog.COLLECTIONS, limited())) {
            Namespace namespace = Namespace.parse(stored.getString("_id").getValue());
            if (stored.getArray(GlobalIndex.FIELD, new BsonArray()).isEmpty()) {
                continue;
            }
            attempt("The global indexes of " + namespace, () -> {
                GlobalIndexValidation.Invalid invalid = GlobalIndexValidation.find(
                        services, namespace, operation.task("validate", operation.deadline()));
                for (String index : invalid.declared()) {
                    findings.add(new Finding(
                            "globalIndex",
                            "The index " + index + " of " + namespace
                                    + " does not match its documents. Drop it and create it again."));
                }
                if (invalid.idIndex()) {
                    findings.add(
                            new Finding(
                                    "globalIndex",
                                    "The entries that keep _id unique in " + namespace
                                            + " do not match its documents. Run shardCollection with uniqueIds: false, and then with uniqueIds: true."));
                }
            });
        }
    }

    private Operation limited() {
        return operation.task(operation.command(), operation.deadline().atMost(CALL_TIMEOUT_MILLIS));
    }
}
