package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.CLUSTER_TIME_FAILS_RATE_LIMITER;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.OperationWrites;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.auth.ClusterTimeSigner;
import io.ostraka.wire.message.ClusterProtocol;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Takes the cluster time from requests, and adds it to replies. Thread-safe. */
@NullMarked
final class TimeGossip {
    /** How far ahead a client's {@code $clusterTime} may be: a year, as in MongoDB. */
    private static final long DRIFT_SECONDS = 365L * 24 * 3_600;

    /** A placeholder signature, which drivers echo. */
    private static final RawDocument UNSIGNED = RawDocument.of(new BsonDocument(
            "signature", new BsonDocument("hash", new BsonBinary(new byte[20])).append("keyId", new BsonInt64(0))));

    private final ClusterTimeSource time;
    private final Clock clock;
    private volatile @Nullable ClusterTimeSigner signer;

    TimeGossip(ClusterTimeSource time, Clock clock) {
        this.time = time;
        this.clock = clock;
    }

    void signWith(ClusterTimeSigner timeSigner) {
        signer = timeSigner;
    }

    /** Advances the cluster time to that of a request. Rejects a client's time that is implausibly far ahead. */
    void receive(GenericFields generic, RawDocument request, Client client) {
        BsonTimestamp sent = generic.clusterTime().orElse(null);
        if (client.ofCluster()) {
            if (sent != null) {
                time.heard(sent, true);
            }
            if (generic.configTime().isPresent()) {
                time.configHeard(generic.configTime().get());
            }
        } else if (sent != null && isTrusted(sent, request, client)) {
            checkDrift(sent);
            time.heard(sent, false);
        }
    }

    /** With signatures, only a signed time that advances the clock counts. */
    private boolean isTrusted(BsonTimestamp sent, RawDocument request, Client client) {
        ClusterTimeSigner verifier = signer;
        return verifier == null
                || (client.connection().isAuthenticated()
                        && sent.compareTo(time.clusterTime()) > 0
                        && verifier.verify(sent, request.find("$clusterTime").document()));
    }

    private void checkDrift(BsonTimestamp sent) {
        if (isTooFarAhead(sent)) {
            time.refresh();
            if (isTooFarAhead(sent)) {
                throw CLUSTER_TIME_FAILS_RATE_LIMITER.because(
                        "New cluster time, %d, is too far from this node's wall clock time, %d.",
                        Integer.toUnsignedLong(sent.getTime()), clock.wallMillis() / 1_000);
            }
        }
    }

    private boolean isTooFarAhead(BsonTimestamp sent) {
        return Integer.toUnsignedLong(sent.getTime())
                > Math.max(clock.wallMillis() / 1_000, time.clusterTime().getValue() >>> 32) + DRIFT_SECONDS;
    }

    /** Appends {@code $clusterTime} and {@code operationTime}, unless the client may not know them yet. */
    void appendTo(RawBuilder reply, Client client, OperationWrites writes) {
        BsonTimestamp writeTime = writes.time().orElse(null);
        BsonTimestamp cluster = time.clusterTime();
        ClusterTimeSigner signing = client.ofCluster() ? null : signer;
        if (cluster.getValue() == 0 || (signing != null && !client.connection().isAuthenticated())) {
            return;
        }
        reply.openDocument("$clusterTime").put("clusterTime", cluster);
        // A router needs both times: it reads snapshots at the applied one.
        if (client.ofCluster() && writeTime != null) {
            reply.put(ClusterProtocol.WRITE_TIME, writeTime);
        }
        if (client.ofCluster() && !writes.effects().isEmpty()) {
            reply.put(ClusterProtocol.EFFECTS, writes.effects().toBson());
        }
        reply.elements(signing == null ? UNSIGNED : signing.sign(cluster)).close();
        BsonTimestamp operation = client.ofCluster() || writeTime == null ? time.operationTime() : writeTime;
        if (operation.getValue() != 0) {
            reply.put("operationTime", operation);
        }
    }
}
