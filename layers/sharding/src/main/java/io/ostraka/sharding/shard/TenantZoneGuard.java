package io.ostraka.sharding.shard;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.protocol.MembershipRequests.CheckClusterRequest;
import io.ostraka.sharding.protocol.TenantRules;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a moved tenant's documents outside its zone, for one term of a shard's primary. Thread-safe.
 *
 * <p>The config servers report a version for each database with moved tenants, and a collection's rules are loaded by its first
 * write of a version. While the config servers are unreachable, the rules that were last loaded apply, or none.
 */
@NullMarked
public final class TenantZoneGuard {
    /** Short, because the caller holds locks. */
    private static final long CONFIG_TIMEOUT_MILLIS = 2_000;

    private record Loaded(TenantRules rules, BsonValue version, Optional<Generation> generation, long operationId) {}

    private final ConfigLink config;
    private final Snapshots snapshots;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final Map<Namespace, Loaded> loaded = new ConcurrentHashMap<>();
    private volatile BsonDocument versions = new BsonDocument();
    private volatile boolean hasVersions;
    private BsonTimestamp versionsTime = new BsonTimestamp();

    /** Cleared by a failed request and set by the next cluster check, so that an outage does not delay every write. */
    private volatile boolean configReachable = true;

    public TenantZoneGuard(ConfigLink config, Snapshots snapshots, Supplier<Optional<ShardIdentity>> identity) {
        this.config = config;
        this.snapshots = snapshots;
        this.identity = identity;
    }

    /** Takes the reply of a cluster check. It has no versions from 0.8.0, or if no database has a tenant field. */
    public void replied(BsonDocument reply) {
        BsonDocument none = new BsonDocument("time", reply.getTimestamp("operationTime", new BsonTimestamp()))
                .append("databases", new BsonDocument());
        accept(reply.getDocument(TenantRules.VERSIONS, none));
    }

    public Command<?> command() {
        return CommandSpec.internal(
                        TenantRules.PUSH,
                        CommandRequirements.Kind.CONTROL,
                        fields -> fields.requiredOwnDocument().toBson())
                .handle((reported, _) -> {
                    accept(reported);
                    return new BsonDocument();
                });
    }

    private synchronized void accept(BsonDocument reported) {
        configReachable = true;
        BsonTimestamp time = reported.getTimestamp("time");
        if (time.compareTo(versionsTime) >= 0) {
            versionsTime = time;
            versions = reported.getDocument("databases");
        }
        hasVersions = true;
        loaded.keySet()
                .removeIf(namespace -> !versions.containsKey(namespace.database())
                        || snapshots.catalog().find(namespace).isEmpty());
    }

    /** Throws IllegalOperation if a write would take a document outside its tenant's zone. One that is outside already may change. */
    void check(Operation operation, CollectionEntry collection, @Nullable RawDocument before, RawDocument after) {
        if (!hasVersions) {
            identity.get()
                    .flatMap(mine -> ask(new CheckClusterRequest(mine.clusterId()).toBson(), operation))
                    .ifPresent(this::replied);
        }
        BsonValue version = versions.get(collection.namespace().database());
        if (version == null) {
            return;
        }
        Loaded known = loaded.get(collection.namespace());
        // The ranges may have changed since the last cluster check, so a rejection needs rules that its operation has
        // loaded.
        if (known == null
                || !known.version().equals(version)
                || !known.generation().equals(generation(collection))
                || (known.operationId() != operation.id()
                        && newViolation(known.rules(), before, after).isPresent())) {
            known = load(operation, collection, version).orElse(known);
        }
        TenantRules rules = known == null ? TenantRules.NONE : known.rules();
        Optional<String> zone = newViolation(rules, before, after);
        if (zone.isPresent()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot write to '%s': the document's tenant belongs to zone '%s', and the collection would not keep it there. %s",
                    collection.namespace(), zone.get(), rules.remedy());
        }
    }

    private static Optional<String> newViolation(TenantRules rules, @Nullable RawDocument before, RawDocument after) {
        Optional<String> zone = rules.violatedZone(after);
        return zone.isPresent() && before != null && zone.equals(rules.violatedZone(before)) ? Optional.empty() : zone;
    }

    private static Optional<Generation> generation(CollectionEntry collection) {
        return collection.ownership().map(ownership -> ownership.version().generation());
    }

    private Optional<Loaded> load(Operation operation, CollectionEntry collection, BsonValue version) {
        BsonDocument request = new BsonDocument(
                        TenantRules.GET, new BsonString(collection.namespace().toString()))
                .append(
                        "shard",
                        new BsonString(identity.get().orElseThrow().shard().name()));
        Optional<Loaded> fresh = ask(request, operation)
                .map(reply -> new Loaded(TenantRules.parse(reply), version, generation(collection), operation.id()));
        fresh.ifPresent(rules -> loaded.put(collection.namespace(), rules));
        return fresh;
    }

    private Optional<BsonDocument> ask(BsonDocument request, Operation operation) {
        if (!configReachable) {
            return Optional.empty();
        }
        try {
            // A client's short deadline must not turn the check off for others.
            return Optional.of(
                    config.call(request, Deadline.in(operation.deadline().clock(), CONFIG_TIMEOUT_MILLIS)));
        } catch (CommandException unreachable) {
            configReachable = false;
            operation.checkAlive();
            return Optional.empty();
        }
    }
}
