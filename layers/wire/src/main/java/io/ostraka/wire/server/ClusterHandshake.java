package io.ostraka.wire.server;

import static io.ostraka.core.error.ErrorCode.AUTHENTICATION_FAILED;
import static io.ostraka.core.error.ErrorCode.INCOMPATIBLE_SERVER_VERSION;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.time.Ids;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.auth.SharedSecret;
import io.ostraka.wire.message.ClusterProtocol;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonType;

/**
 * The accepting end of the handshake between processes of one cluster; see {@link ClusterProtocol}. One per
 * connection, one thread.
 */
final class ClusterHandshake {
    private final ClusterKey key;
    private final Ids ids;
    private byte[] clientNonce;
    private byte[] serverNonce;
    private Optional<BsonBinary> salt = Optional.empty();
    private boolean secured;
    private boolean proven;
    private boolean exclusive;

    ClusterHandshake(ClusterKey key, Ids ids) {
        this.key = key;
        this.ids = ids;
    }

    /** Whether a message belongs to the handshake and not to the command table. */
    static boolean concerns(RawDocument body) {
        return body.startsWith(ClusterProtocol.HELLO) || body.startsWith(ClusterProtocol.PROVE);
    }

    boolean proven() {
        return proven;
    }

    /** Whether the connection carries one request at a time. */
    boolean exclusive() {
        return exclusive;
    }

    /** Whether this is the exclusive connection that was made with a nonce. */
    boolean isExclusive(byte[] nonce) {
        return exclusive && Arrays.equals(nonce, clientNonce);
    }

    /** @throws io.ostraka.core.error.CommandException 18 or 188; the connection is then closed */
    RawDocument answer(RawDocument body, Optional<String> certificateSubject, BooleanSupplier certificateNamesPeer) {
        if (ClusterProtocol.HELLO.equals(body.firstName())) {
            RawCursor version = body.find("v");
            if (version == null || version.type() != BsonType.INT32 || version.int32() != ClusterProtocol.VERSION) {
                throw INCOMPATIBLE_SERVER_VERSION.because(
                        "This process supports only version %d of the internal cluster protocol",
                        ClusterProtocol.VERSION);
            }
            DataFormat.checkPeer(
                    "the connecting process",
                    body.get(ClusterProtocol.MAX_FORMAT) instanceof BsonInt32 format
                            ? format.getValue()
                            : DataFormat.FIRST);
            clientNonce = bytes(body, "nonce");
            serverNonce = ClusterProtocol.nonce(ids);
            secured = key.mode().isPresent() && BsonBoolean.TRUE.equals(body.get(ClusterProtocol.SECURED));
            RawBuilder challenge = new RawBuilder()
                    .put("nonce", new BsonBinary(serverNonce))
                    .put(ClusterProtocol.MAX_FORMAT, DataFormat.LATEST);
            if (secured) {
                challenge.put(ClusterProtocol.SECURED, true);
                salt = key.salt();
                salt.ifPresent(own -> challenge.put(ClusterProtocol.SALT, own));
            } else {
                challenge.put("proof", new BsonBinary(unsecuredKey().serverProof(clientNonce, serverNonce)));
            }
            if (!key.introduction().replicaSet().isEmpty()) {
                challenge.put(ClusterProtocol.REPLICA_SET, key.introduction().replicaSet());
            }
            return challenge.put("ok", 1.0).build();
        }
        if (clientNonce == null) {
            throw wrongKey();
        }
        RawBuilder reply = new RawBuilder();
        if (!secured) {
            if (!SharedSecret.matches(unsecuredKey().clientProof(clientNonce, serverNonce), body.get("proof"))) {
                throw wrongKey();
            }
        } else if (BsonBoolean.TRUE.equals(body.get("x509"))) {
            if (certificateSubject.filter(key::acceptsCertificate).isEmpty()) {
                throw AUTHENTICATION_FAILED.because(
                        "the certificate is not accepted as a member's: it needs this server's subject, or its O, OU and DC with a name in --tlsClusterCommonNames. Also check its issuer and clusterAuthMode");
            }
            if (!certificateNamesPeer.getAsBoolean()) {
                throw AUTHENTICATION_FAILED.because(
                        "the certificate is not accepted as a member's: it does not name the host that the connection comes from. Add that host to it, or pass --tlsAllowInvalidHostnames to every member");
            }
        } else {
            reply.put("proof", new BsonBinary(provenKey(body).serverProof(clientNonce, serverNonce)));
        }
        proven = true;
        if (body.get(ClusterProtocol.GREETING) instanceof BsonDocument greeting) {
            reply.put(ClusterProtocol.GREETING, key.introduction().answer(greeting));
        }
        exclusive = body.get(ClusterProtocol.EXCLUSIVE) instanceof BsonBoolean said && said.getValue();
        return reply.put("ok", 1.0).build();
    }

    private SharedSecret unsecuredKey() {
        return key.unsecured()
                .orElseThrow(() -> AUTHENTICATION_FAILED.because(
                        "members of this cluster must authenticate with --keyFile or --clusterAuthMode"));
    }

    private SharedSecret provenKey(RawDocument body) {
        if (body.get("proofs") instanceof BsonArray proofs && proofs.size() <= ClusterKey.MAX_KEYS) {
            for (SharedSecret secret : key.keys(salt)) {
                byte[] expected = secret.clientProof(clientNonce, serverNonce);
                if (proofs.stream().anyMatch(proof -> SharedSecret.matches(expected, proof))) {
                    return secret;
                }
            }
        }
        throw wrongKey();
    }

    private static CommandException wrongKey() {
        return AUTHENTICATION_FAILED.because("the remote host does not have this cluster's key");
    }

    private static byte[] bytes(RawDocument body, String name) {
        if (body.get(name) instanceof BsonBinary binary && binary.getData().length == ClusterProtocol.NONCE) {
            return binary.getData();
        }
        throw AUTHENTICATION_FAILED.because(
                "the cluster handshake needs %d bytes of '%s'", ClusterProtocol.NONCE, name);
    }
}
