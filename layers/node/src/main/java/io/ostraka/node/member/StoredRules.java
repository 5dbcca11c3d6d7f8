package io.ostraka.node.member;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.admin.HostPlacement;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.dispatch.WriteBlock;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.CachedDocuments;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * What an administrator has set for the requests of a set, or on config servers of a cluster, kept in {@code config.settings}. A change made on this
 * member counts at once; one that another primary has made, a second later at most. Safe for many threads.
 */
public final class StoredRules implements QueryRules {
    private static final Namespace SETTINGS = new Namespace("config", "settings");

    /** How long what was read is believed. */
    private static final long FRESH_NANOS = 1_000_000_000L;

    private record Known(ClusterRules rules, long atNanos) {}

    private final Member member;
    private volatile CachedDocuments settings;
    private volatile Known known;
    private volatile Consumer<HostPlacement> placementCheck = _ -> {
        throw ILLEGAL_OPERATION.because(
                "Cluster parameter %s applies only to a cluster of hosts. Set it through a router that 'ostraka start' runs.",
                HostPlacement.NAME);
    };

    StoredRules(Member member) {
        this.member = member;
        known = new Known(ClusterRules.NONE, now() - FRESH_NANOS);
    }

    private long now() {
        return member.settings().clock().nanos();
    }

    /** All there are. */
    public ClusterRules all() {
        Known last = known;
        return now() - last.atNanos < FRESH_NANOS ? last.rules : read();
    }

    /** Returns what this member has applied, without the delay of {@link #all}. */
    public synchronized ClusterRules read() {
        return remember(
                setting(new BsonString(ClusterRules.ID)).map(ClusterRules::of).orElse(ClusterRules.NONE));
    }

    /** Is synchronized, so that a concurrent read of an older snapshot cannot replace a change. */
    private synchronized ClusterRules remember(ClusterRules stored) {
        PlacementGuard guard = member.settings().guard();
        boolean ofConfigServer = !guard.isOfShard() && !guard.equals(PlacementGuard.OPEN);
        ClusterRules effective = ofConfigServer ? stored.withClusterDefaults() : stored;
        known = new Known(effective, now());
        return effective;
    }

    private Optional<BsonDocument> setting(BsonString id) {
        return settings().find(id).map(RawDocument::toBson);
    }

    /** The member's snapshots do not exist yet when it creates these rules. */
    private CachedDocuments settings() {
        CachedDocuments cached = settings;
        return cached != null ? cached : createSettings();
    }

    private synchronized CachedDocuments createSettings() {
        if (settings == null) {
            settings = new CachedDocuments(member.snapshots(), SETTINGS);
        }
        return settings;
    }

    /**
     * Changes them, and answers what there is then.
     *
     * @throws io.ostraka.core.error.CommandException what the change refuses; 20 on a shard
     */
    public ClusterRules change(UnaryOperator<ClusterRules> how, Operation operation) {
        if (member.settings().guard().isOfShard()) {
            throw ILLEGAL_OPERATION.because("Cluster-wide settings must be changed through a router, not on a shard");
        }
        return store(how, operation);
    }

    /** Lets a config server accept the cluster parameter {@code placement}, which every other member rejects. */
    public void checkPlacementWith(Consumer<HostPlacement> check) {
        placementCheck = check;
    }

    /** Throws unless the cluster can follow a placement. */
    public void checkPlacement(HostPlacement wanted) {
        placementCheck.accept(wanted);
    }

    /** Stores a shard's copy of a cluster parameter, given as {@code {name: value}}. */
    public void copyParameter(BsonDocument parameter, Operation operation) {
        var _ = store(now -> now.with(parameter), operation);
    }

    private ClusterRules store(UnaryOperator<ClusterRules> how, Operation operation) {
        ClusterRules changed = member.transact(List.of(SETTINGS), List.of(), operation, evaluation -> {
            ClusterRules after = how.apply(evaluation
                    .get(SETTINGS, new BsonString(ClusterRules.ID))
                    .map(row -> ClusterRules.of(row.toBson()))
                    .orElse(ClusterRules.NONE));
            evaluation.put(SETTINGS, after.toStored());
            return after;
        });
        return remember(changed);
    }

    @Override
    public Optional<RawDocument> apply(String database, RawDocument request, Client client, Optional<Tenant> tenant) {
        return all().apply(database, request, client, tenant);
    }

    @Override
    public void checkWrite(String database) {
        all().checkWrite(database);
    }

    /** Whether the routers have last told this shard that user writes are blocked. */
    public boolean isBlockedByCluster() {
        return setting(WriteBlock.SHARD_COPY_ID)
                .filter(copy -> BsonBoolean.TRUE.equals(copy.get("blocked")))
                .isPresent();
    }

    /** Compares times, so that a shard that missed the end of a block accepts the writes admitted since. */
    @Override
    public void checkAdmitted(BsonTimestamp admittedAt) {
        boolean blocked = member.settings().guard().isOfShard()
                ? fenceTime().filter(time -> time.compareTo(admittedAt) >= 0).isPresent()
                : all().parameters().writesBlocked();
        if (blocked) {
            throw ErrorCode.USER_WRITES_BLOCKED.because("User writes blocked by setUserWriteBlockMode");
        }
    }

    private Optional<BsonTimestamp> fenceTime() {
        RawDocument copy = settings().find(WriteBlock.SHARD_COPY_ID).orElse(RawDocument.EMPTY);
        return copy.get("fence") instanceof BsonTimestamp time ? Optional.of(time) : Optional.empty();
    }

    @Override
    public TenantFields tenants() {
        return all().tenants();
    }

    Optional<Duration> deletedDataRetention() {
        return all().parameters().deletedDataRetention();
    }
}
