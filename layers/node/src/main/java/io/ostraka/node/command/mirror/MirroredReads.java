package io.ostraka.node.command.mirror;

import io.ostraka.command.admin.Parameters;
import io.ostraka.command.dispatch.CommandObserver;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.wire.client.ClusterClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Samples the requests of a primary for its electable secondaries, and never waits for them. Thread-safe. */
@NullMarked
public final class MirroredReads implements CommandObserver.Timer {
    private final ReplicaSet set;
    private final Snapshots snapshots;
    private final ClusterClient client;
    private final LongAdder seen = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder processed = new LongAdder();
    private volatile Map<ReplicaSetConfig.Member, MirrorTarget> targets = Map.of();
    private volatile MirrorSettings settings = MirrorSettings.DEFAULT;

    public MirroredReads(ReplicaSet set, Snapshots snapshots, ClusterClient client) {
        this.set = set;
        this.snapshots = snapshots;
        this.client = client;
    }

    public Parameters.Parameter parameter() {
        return new Parameters.Parameter("mirrorReads", () -> settings.toBson(), value -> {
            settings = MirrorSettings.parse(value);
            return settings.toBson();
        });
    }

    /** Returns {@code serverStatus.mirroredReads}. */
    public BsonDocument status() {
        return new BsonDocument("seen", new BsonInt64(seen.sum()))
                .append("sent", new BsonInt64(sent.sum()))
                .append("processedAsSecondary", new BsonInt64(processed.sum()));
    }

    long served() {
        return seen.sum() + processed.sum();
    }

    void countProcessed() {
        processed.increment();
    }

    /** Follows the member's role and configuration. Called once a second, by one thread. */
    public void updateTargets(TaskScope tasks) {
        List<ReplicaSetConfig.Member> electable = set.group().leadership().isEmpty()
                        || set.raft().isEmpty()
                ? List.of()
                : set.config().stream()
                        .flatMap(config -> config.members().stream())
                        .filter(other -> other.priority() > 0 && !set.self().equals(Optional.of(other)))
                        .toList();
        Map<ReplicaSetConfig.Member, MirrorTarget> previous = new HashMap<>(targets);
        Map<ReplicaSetConfig.Member, MirrorTarget> next = new HashMap<>();
        for (ReplicaSetConfig.Member secondary : electable) {
            MirrorTarget target = previous.remove(secondary);
            if (target == null) {
                target = new MirrorTarget(secondary, set, snapshots, client, () -> settings, sent, tasks);
                target.start();
            }
            next.put(secondary, target);
        }
        targets = Map.copyOf(next);
        previous.values().forEach(MirrorTarget::stop);
    }

    @Override
    public void finished(Operation operation, String namespace, Fields fields, long nanos) {
        String command = operation.command();
        if (!MirroredQuery.READS.contains(command) && !MirroredQuery.WRITES.contains(command)) {
            return;
        }
        seen.increment();
        // Hashing the ID keeps the sample independent of a periodic workload.
        double draw = ((operation.id() * 0x9E3779B97F4A7C15L) >>> 11) * 0x1p-53;
        Optional<RawDocument> read = Optional.empty();
        for (MirrorTarget target : targets.values()) {
            if (draw < target.rate()) {
                read = read.or(() -> readOf(operation, fields));
                read.ifPresent(target::offer);
            }
        }
    }

    private static Optional<RawDocument> readOf(Operation operation, Fields fields) {
        if (operation.isAnalysis()
                || operation.deadline().hasPassed()
                || fields.body().size() > MemoryAccount.EXEMPT_BYTES) {
            return Optional.empty();
        }
        try {
            return MirroredQuery.of(operation.command(), fields)
                    .filter(read -> !QueryRules.INTERNAL_DATABASES.contains(
                            read.find("$db").string()));
        } catch (CommandException invalid) {
            return Optional.empty();
        }
    }
}
