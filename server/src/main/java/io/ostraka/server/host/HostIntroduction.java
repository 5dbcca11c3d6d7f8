package io.ostraka.server.host;

import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.format.DataFormat;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.MemberHistory;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.storage.StorageFailure;
import io.ostraka.wire.auth.Introduction;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Introduces one server of a host in each handshake. A server whose data was put back has restarted, so it has only new
 * connections, and hears what each peer has seen before it serves that peer's first request.
 *
 * @param replicaSet empty for the router, and for the host's own requests
 */
@NullMarked
record HostIntroduction(Host host, String replicaSet) implements Introduction {
    /** Keeps a greeting below the size limit of a connection that has not authenticated. */
    private static final int MAX_SEEN = 3;

    /**
     * What a server says about itself.
     *
     * @param cluster null until its host has one
     * @param held the history of the sender's replica set, as the sender holds it
     * @param seen the standing histories of the receiver's replica set
     */
    public record Greeting(
            @Nullable String cluster, String host, String hostId, String set, History held, List<History> seen) {}

    @Override
    public BsonDocument greet(String otherReplicaSet) {
        Witness witness = host.witness();
        var _ = witness.held(otherReplicaSet);
        return Records.encode(new Greeting(
                cluster(),
                host.settings().address(),
                host.directory().hostId(),
                replicaSet,
                witness.held(replicaSet).orElse(History.NONE),
                witness.of(otherReplicaSet).standing().stream().limit(MAX_SEEN).toList()));
    }

    /** A host whose init has not finished must be able to find the cluster that was created meanwhile. */
    private @Nullable String cluster() {
        HostFile file = host.directory().file();
        return file.initializing() && replicaSet.isEmpty() ? null : file.cluster();
    }

    @Override
    public BsonDocument answer(BsonDocument greeting) {
        Greeting other = Records.decode(Greeting.class, greeting);
        if (isForeign(other)) {
            host.problems().noteOtherCluster(other.host());
            return greet("");
        }
        hear(other);
        return greet(other.set());
    }

    @Override
    public Optional<String> whyAbsent(BsonDocument answer) {
        Greeting other = Records.decode(Greeting.class, answer);
        if (isForeign(other)) {
            host.problems().noteOtherCluster(other.host());
            return Optional.of("the server there belongs to another cluster");
        }
        hear(other);
        MemberHistory own =
                host.witness().member(replicaSet).map(ReplicaSet::history).orElse(null);
        try {
            // Raft would make a member of the same replica set give up its writes for those of this one. Other servers
            // would obey a primary, whose services stop only after the next comparison.
            boolean conflicts = own != null
                    && (replicaSet.equals(other.set())
                            ? own.conflictsWith(other.held())
                            : own.isDisputed() && own.leads());
            return conflicts
                    ? Optional.of("this member of " + replicaSet + " lacks writes that another host has seen")
                    : Optional.empty();
        } catch (CommandException | StorageFailure closingOrFailing) {
            return Optional.of("this member of " + replicaSet + " cannot read its history");
        }
    }

    @Override
    public Optional<String> whyTooOld(String address, int maxFormat, Supplier<BsonDocument> hello) {
        // A snapshot of a machine can bring back its former release too, and that compares no histories.
        if (DataFormat.HOST_HISTORIES.isAllowedIn(maxFormat)) {
            return Optional.empty();
        }
        if (DataFormat.HOST_HISTORIES.isAllowedIn(host.witness().format())) {
            return Optional.of("the server there runs a release that cannot read the cluster's data format");
        }
        // The versions are read before the server is asked, so a current primary has at least these.
        Map<String, Integer> versions = host.witness().configVersions();
        BsonDocument reply = versions.isEmpty() ? new BsonDocument() : hello.get();
        String set = reply.getString("setName", new BsonString("")).getValue();
        boolean leads = BsonBoolean.TRUE.equals(reply.get("isWritablePrimary"))
                || ReplicaSetClient.membersIn(reply).equals(List.of(address));
        if (leads && reply.getNumber("setVersion", new BsonInt32(0)).intValue() < versions.getOrDefault(set, 0)) {
            host.problems().noteOutdated(set, address);
            return Optional.of("the member there has an outdated configuration");
        }
        return Optional.empty();
    }

    private boolean isForeign(Greeting other) {
        String own = cluster();
        return own != null && other.cluster() != null && !own.equals(other.cluster());
    }

    private void hear(Greeting other) {
        Witness witness = host.witness();
        String own = cluster();
        if (own == null || !own.equals(other.cluster()) || witness.isRemoved(other.hostId())) {
            return;
        }
        host.problems().noteOwnCluster(other.host());
        if (!other.set().isEmpty()) {
            witness.update(other.set(), seen -> seen.withHeld(other.held()));
        }
        for (History history : other.seen()) {
            witness.update(replicaSet, seen -> seen.withRemembered(history));
        }
    }
}
