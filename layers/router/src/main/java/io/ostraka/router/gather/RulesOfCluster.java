package io.ostraka.router.gather;

import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.admin.RejectionCounts;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.dispatch.WriteBlock;
import io.ostraka.command.sampling.AnalyzerSettings;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.time.Timeouts;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * What an administrator has set for the requests of a cluster, as the config servers keep it. Those that this router has set count at once; those that
 * another one has set, ten seconds later at most. Where the config servers do not answer, what they last said goes on. Safe
 * for many threads.
 */
public final class RulesOfCluster implements QueryRules {
    /** How long what the config servers said is believed. */
    private static final long FRESH_NANOS = 10_000_000_000L;

    /** How long the first request waits for them. */
    private static final long ANSWERS_MILLIS = 2_000;

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    /**
     * @param number orders requests, so that a late reply does not replace a newer one
     * @param time the cluster time at which the config servers reported the write block's state
     * @param confirmed whether a config server or a shard replied
     */
    private record Known(ClusterRules rules, long atNanos, long number, BsonTimestamp time, boolean confirmed) {
        WriteBlockOnShards.State block() {
            return new WriteBlockOnShards.State(rules.parameters().writesBlocked(), time);
        }
    }

    private final ClusterServices services;
    private final OtherRouters others;
    private final Operations operations;
    private final CompletableFuture<Void> registered;
    private final RejectionCounts rejected = new RejectionCounts();
    private final AtomicBoolean asking = new AtomicBoolean();
    private final AtomicLong questions = new AtomicLong();
    private final AtomicReference<Known> known = new AtomicReference<>();

    /**
     * @param registered done when the config servers know of this router: what it has asked before, a change would not be told to it
     */
    public RulesOfCluster(
            ClusterServices services, OtherRouters others, CompletableFuture<Void> registered, Operations operations) {
        this.operations = operations;
        this.services = services;
        this.others = others;
        this.registered = registered;
    }

    /**
     * Asks the config servers now.
     *
     * @throws CommandException where they do not answer
     */
    public ClusterRules read(Operation operation) {
        if (!operation.waitFor(registered, ANSWERS_MILLIS * 1_000_000)) {
            throw ErrorCode.CONFIG_SERVER_UNREACHABLE.because(
                    "This router has not registered with the config servers yet");
        }
        long start = services.clock().nanos();
        long number = questions.incrementAndGet();
        RawDocument find = new RawBuilder()
                .put("find", "settings")
                .put("filter", new BsonDocument("_id", new BsonString(ClusterRules.ID)))
                .put("singleBatch", true)
                .build();
        // Taken before the read, so that it precedes any change that the read misses.
        BsonTimestamp time = services.time().clusterTime();
        BsonArray found = services.config()
                .run("config", find, false, operation)
                .get("cursor")
                .asDocument()
                .getArray("firstBatch");
        ClusterRules rules = found.isEmpty()
                ? ClusterRules.NONE
                : ClusterRules.of(found.getFirst().asDocument());
        know(new Known(rules, start, number, time, true));
        return rules;
    }

    /** Reads the rules. Before it confirms a write block to a router, it waits for the writes admitted earlier. */
    public ClusterRules confirm(Operation operation) {
        ClusterRules rules = read(operation);
        if (operation.client().ofCluster() && rules.parameters().writesBlocked()) {
            WriteBlock.awaitAdmitted(operations, CrudSpecs::isDocumentWrite, operation);
        }
        return rules;
    }

    /**
     * Makes the write block, as last read, take effect everywhere. Routers first finish the writes that they have admitted, so
     * that the fence interrupts only slow or delayed ones.
     */
    public void publishWriteBlock(Operation operation) {
        WriteBlockOnShards shards = new WriteBlockOnShards(services);
        WriteBlockOnShards.State state = known.get().block();
        shards.write(state, operation);
        if (!state.blocked()) {
            tellOthers(operation);
            return;
        }
        boolean confirmed = awaitOthers(operation);
        if (!shards.fence(state, operation) && !confirmed) {
            throw ErrorCode.OPERATION_FAILED.because(
                    "Writes are blocked, but a router and a shard did not confirm it, so a delayed write can still apply. Repeat setUserWriteBlockMode.");
        }
    }

    private void know(Known answer) {
        Known latest =
                known.accumulateAndGet(answer, (last, now) -> last == null || last.number <= now.number ? now : last);
        rejected.retain(latest.rules.queries());
    }

    /** Waits until every router has read the rules or its copy has expired. Returns whether all confirmed. */
    private boolean awaitOthers(Operation operation) {
        long changed = services.clock().nanos();
        if (others.haveAllAsked(operation)) {
            return true;
        }
        long passed = services.clock().nanos() - changed;
        operation.sleep(Duration.ofNanos(FRESH_NANOS + ANSWERS_MILLIS * 1_000_000L - passed));
        return false;
    }

    /** Notifies the other routers of a change. Unreachable ones read it when their copy expires. */
    public void tellOthers(Operation operation) {
        var _ = others.haveAllAsked(operation);
    }

    private void refresh() {
        long start = services.clock().nanos();
        try {
            ClusterRules unused =
                    read(Operation.ofProcess("aggregate", "admin", Deadline.in(services.clock(), ANSWERS_MILLIS)));
        } catch (CommandException unanswered) {
            Optional<WriteBlockOnShards.State> stored = new WriteBlockOnShards(services).read();
            Known unused = known.updateAndGet(last -> {
                if (last == null) {
                    return new Known(ClusterRules.NONE, start, 0, WriteBlockOnShards.State.UNKNOWN.time(), false);
                }
                if (last.atNanos - start > 0) {
                    return last;
                }
                WriteBlockOnShards.State block =
                        stored.map(last.block()::latest).orElseGet(last::block);
                return new Known(
                        last.rules.blocking(block.blocked()), start, last.number, block.time(), stored.isPresent());
            });
        }
    }

    private ClusterRules known() {
        Known last = known.get();
        if (last == null) {
            refresh();
            return known.get().rules;
        }
        if (services.clock().nanos() - last.atNanos >= FRESH_NANOS && asking.compareAndSet(false, true)) {
            services.threads().aside("asking for the cluster's rules", () -> {
                try {
                    refresh();
                } finally {
                    asking.set(false);
                }
            });
        }
        return last.rules;
    }

    /** Rules older than the wait of {@link #awaitOthers} can lack a confirmed write block, so a write reads them again. */
    @Override
    public void awaitWriteBlockState(Operation operation) {
        if (!isCurrent()) {
            awaitCurrent(operation);
        }
        Known last = known.get();
        if (!last.rules.parameters().writesBlocked()) {
            operation.writes().markAdmitted(last.time);
        }
    }

    private void awaitCurrent(Operation operation) {
        Deadline deadline = Deadline.in(services.clock(), Timeouts.CONFIG_SERVERS.millis());
        for (refresh(); !isCurrent(); refresh()) {
            if (deadline.hasPassed()) {
                throw ErrorCode.CONFIG_SERVER_UNREACHABLE.because(
                        "Cannot write because this router reaches neither the config servers nor a shard");
            }
            operation.sleep(RETRY_INTERVAL);
        }
    }

    private boolean isCurrent() {
        Known last = known.get();
        return last != null
                && last.confirmed
                && services.clock().nanos() - last.atNanos < FRESH_NANOS + ANSWERS_MILLIS * 1_000_000L;
    }

    public AnalyzerSettings analyzers() {
        return known().analyzers();
    }

    @Override
    public Optional<RawDocument> apply(String database, RawDocument request, Client client, Optional<Tenant> tenant) {
        ClusterRules rules = known();
        try {
            return rules.apply(database, request, client, tenant);
        } catch (CommandException e) {
            if (e.code() == ErrorCode.QUERY_REJECTED_BY_SETTINGS) {
                Advisory.STATISTICS.run(
                        () -> rejected.add(rules.queries(), RequestShape.of(database, request), client, tenant));
            }
            throw e;
        }
    }

    public QuerySettings querySettings() {
        return known().queries();
    }

    public RejectionCounts rejected() {
        return rejected;
    }

    @Override
    public void checkWrite(String database) {
        known().checkWrite(database);
    }

    @Override
    public TenantFields tenants() {
        return known().tenants();
    }
}
