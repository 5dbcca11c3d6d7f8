package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this replica set may act for its shard or config servers. It is <em>detached</em> from its cluster if it
 * was recovered from one member, or if its only member runs at another address than the configured one. Either may be a
 * copy, so only {@link #rejoin} ends that state; see decision 45. It is also detached during a {@link PendingRestore}. Thread-safe.
 */
@NullMarked
public final class SetIdentity {
    /** The field in which a member reports an ID that, unlike the member ID, a copy of its files does not share. */
    static final String PROCESS_FIELD = "process";

    private static final Logger LOG = LoggerFactory.getLogger(SetIdentity.class);

    /** Exists while the replica set is detached, and lists the hosts of the original. */
    private static final BsonString DETACHED = new BsonString("detached");

    /** Holds the address of a member that has no stored configuration, such as a restored one. */
    private static final BsonString ADDRESS = new BsonString("address");

    /** Lets a rejoined replica set outrank any version that its lost members can have reached. */
    private static final int VERSION_STEP = 10_000;

    private static final long PROBE_TIMEOUT_MILLIS = 2_000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final int WARNING_ATTEMPT = 4;

    private final ReplicaSet set;
    private final MemberData data;
    private final BsonString process;
    private volatile String confirmedAlias = "";
    private volatile boolean attached;

    SetIdentity(ReplicaSet set) {
        this.set = set;
        data = set.parts().data();
        process = new BsonString(set.parts().ids().uuid().toString());
    }

    BsonString process() {
        return process;
    }

    /** Whether the replica set is known not to be detached. Contacts no other process. */
    public boolean isAttached() {
        if (attached || set.config().isEmpty()) {
            return true;
        }
        if (data.find(DETACHED).isEmpty()
                && pendingRestore().isEmpty()
                && unconfirmedSoleAddress().isEmpty()) {
            attached = true;
            set.group().tell();
        }
        return attached;
    }

    /** Throws NotPrimaryOrSecondary if the replica set is detached. */
    public void checkAttached(Operation operation) {
        if (!isAttached() && (isMisplaced(operation) || !isAttached())) {
            throw ErrorCode.NOT_PRIMARY_OR_SECONDARY
                    .because("%s", detachedMessage())
                    .with(new BsonDocument(RetryPolicy.DETACHED_FIELD, BsonBoolean.TRUE));
        }
    }

    /** Returns the cause and the remedy if the replica set is detached. */
    public Optional<String> whyDetached() {
        return isAttached() ? Optional.empty() : Optional.of(detachedMessage());
    }

    Optional<PendingRestore> pendingRestore() {
        return attached ? Optional.empty() : data.find(PendingRestore.ID).map(PendingRestore::of);
    }

    private String detachedMessage() {
        return "Replica set " + set.name() + " on " + set.parts().address().get()
                + pendingRestore()
                        .map(restore -> " was restored, and is detached until the rest of that restore runs at "
                                + String.join(", ", restore.peers()) + ".")
                        .orElse(" was recovered, copied or moved, and is detached from its cluster.")
                + " To use it instead of the original, run sh.addShard() for a shard, or rejoinCluster for config servers. See docs/runbooks/rejoin.md.";
    }

    /** Runs on the primary of a shard or of the config servers, and returns once the replica set is attached. */
    public void awaitAttached(BiPredicate<PendingRestore, Operation> confirms, Operation operation) {
        if (set.parts().opening().waits()
                && set.known().isEmpty()
                && set.hadData()
                && data.find(ADDRESS).isEmpty()) {
            BsonString host = new BsonString(set.parts().address().get());
            data.write(List.of(new BsonDocument("_id", ADDRESS).append("host", host)), List.of(), operation);
        }
        for (int attempt = 0; !isAttached() && (isMisplaced(operation) || !isAttached()); attempt++) {
            if (pendingRestore()
                    .filter(restore -> confirms.test(restore, operation))
                    .isPresent()) {
                data.write(List.of(), List.of(PendingRestore.ID), operation);
                continue;
            }
            if (attempt == WARNING_ATTEMPT) {
                LogEvent.log(LOG.atWarn(), 20_000_910, "{reason}", detachedMessage());
            }
            operation.sleep(POLL_INTERVAL);
        }
    }

    /** Whether this is the only member and its configured address does not lead to this process. */
    boolean isMisplaced(Operation operation) {
        return unconfirmedSoleAddress().filter(host -> !runsAt(host, operation)).isPresent();
    }

    private Optional<String> unconfirmedSoleAddress() {
        return set.config().filter(config -> config.members().size() == 1).flatMap(_ -> unconfirmedAddress());
    }

    /** Returns this member's configured address unless it is known to lead to this process. */
    private Optional<String> unconfirmedAddress() {
        Optional<String> configured = set.known().isPresent()
                ? set.self().map(set::addressOf)
                : data.find(ADDRESS)
                        .filter(_ -> set.parts().opening().waits())
                        .map(row -> row.getString("host").getValue());
        return configured.filter(host -> !host.equals(set.parts().address().get()) && !host.equals(confirmedAlias));
    }

    /** Whether another process with this member's ID answers at the configured address. */
    boolean isDuplicate(Operation operation) {
        BsonString member = new BsonString(set.parts().self().toString());
        return unconfirmedAddress()
                .flatMap(host -> probe(host, operation))
                .filter(status -> member.equals(status.get("id")) && !isThisProcess(status))
                .isPresent();
    }

    /** Keeps a copy of a running member out of elections. Called once, when the member has opened. */
    public void checkForOriginal(Operation operation) {
        set.raft().ifPresent(raft -> set.duplicate.detect(raft, operation));
    }

    boolean hasUnconfirmedAddress() {
        return unconfirmedAddress().isPresent();
    }

    boolean runsAt(String host, Operation operation) {
        return probe(host, operation).filter(this::isThisProcess).isPresent();
    }

    private boolean isThisProcess(BsonDocument status) {
        return process.equals(status.get(PROCESS_FIELD));
    }

    private Optional<BsonDocument> probe(String host, Operation operation) {
        try {
            BsonDocument status =
                    set.calls().status(host, Optional.empty(), ReplicaSet.bounded(operation, PROBE_TIMEOUT_MILLIS));
            if (isThisProcess(status)) {
                confirmedAlias = host;
            }
            return Optional.of(status);
        } catch (CommandException unreachable) {
            operation.checkAlive();
            return Optional.empty();
        }
    }

    /** Returns a configuration of only this member, at the address of this process. */
    StoredConfig aloneHere(ReplicaSetConfig config) {
        Optional<ReplicaSetConfig.Member> self = set.self();
        ReplicaSetConfig.Member alone = new ReplicaSetConfig.Member(
                self.map(ReplicaSetConfig.Member::id).orElse(0),
                set.parts().address().get(),
                1,
                true,
                false,
                self.map(ReplicaSetConfig.Member::tags).orElseGet(BsonDocument::new));
        return StoredConfig.alone(
                config.withMembers(List.of(alone)).with(config.version() + 1, set.term()),
                set.parts().self());
    }

    /** Stores a configuration under a new replica set ID, because the original may still be running. */
    void detach(StoredConfig next, ReplicaSetConfig original, Operation operation) {
        Set<String> hosts = originalHosts();
        original.members().forEach(member -> hosts.add(member.host()));
        StoredConfig config =
                new StoredConfig(next.config().withSetId(set.parts().ids().objectId()), next.ids());
        BsonDocument marker = new BsonDocument("_id", DETACHED)
                .append(
                        "hosts",
                        new BsonArray(hosts.stream().map(BsonString::new).toList()));
        data.write(List.of(config.toBson(), marker), List.of(), operation);
        attached = false;
    }

    private Set<String> originalHosts() {
        Set<String> hosts = new LinkedHashSet<>();
        data.find(DETACHED)
                .ifPresent(row -> row.getArray("hosts")
                        .forEach(host -> hosts.add(host.asString().getValue())));
        unconfirmedSoleAddress().ifPresent(hosts::add);
        return hosts;
    }

    /** Attaches the replica set. Idempotent. Throws IllegalOperation while the original has a primary. */
    public void rejoin(Operation operation) {
        set.changes().change(() -> {
            if (set.group().leadership().isEmpty()) {
                throw set.notPrimary();
            }
            boolean misplaced = isMisplaced(operation);
            if (isAttached()) {
                return;
            }
            originalHosts().forEach(host -> checkNotPrimary(host, operation));
            StoredConfig known = misplaced || set.known().isEmpty()
                    ? aloneHere(set.config().orElseThrow())
                    : set.known().orElseThrow();
            ReplicaSetConfig config = known.config()
                    .with(Math.clamp((long) known.config().version() + VERSION_STEP, 1, Integer.MAX_VALUE), set.term());
            List<BsonDocument> documents = new ArrayList<>(set.history().superseding());
            documents.add(new StoredConfig(config, known.ids()).toBson());
            data.write(documents, List.of(DETACHED, PendingRestore.ID, PendingRestore.TIME_ID), operation);
            LogEvent.log(LOG.atWarn(), 20_000_912, "Replica set {replicaSet} has rejoined its cluster", set.name());
            set.group().tell();
        });
    }

    private void checkNotPrimary(String host, Operation operation) {
        if (probe(host, operation)
                .filter(status -> !isThisProcess(status)
                        && status.getString("set").getValue().equals(set.name())
                        && status.getInt32("state").getValue() == MemberState.PRIMARY.number())
                .isPresent()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot replace replica set %s with this copy: the original still has a primary, %s. Stop its members first.",
                    set.name(), host);
        }
    }
}
