package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.AUTHENTICATION_FAILED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.auth.SharedSecret;
import io.ostraka.wire.message.ClusterProtocol;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The connecting end of the handshake between processes of one cluster; see {@link ClusterProtocol}. */
final class ClientHandshake {
    private ClientHandshake() {}

    /**
     * Proves on both ends that they have the cluster's key.
     *
     * @param exclusive whether the connection is to carry one request at a time
     * @param ask sends a request and answers the reply, an error as an exception
     * @return the nonce by which the other end knows this connection
     * @throws io.ostraka.core.error.CommandException 18 where one of them does not have it; 6 if the other is treated as absent
     */
    static byte[] shakeHands(
            String address, ClusterClient.Parts parts, boolean exclusive, UnaryOperator<RawDocument> ask) {
        byte[] mine = ClusterProtocol.nonce(parts.ids());
        RawDocument hello = new RawBuilder()
                .put(ClusterProtocol.HELLO, 1)
                .put("v", ClusterProtocol.VERSION)
                .put(ClusterProtocol.MAX_FORMAT, DataFormat.LATEST)
                .put("nonce", new BsonBinary(mine))
                .put(ClusterProtocol.SALT, true)
                .put(ClusterProtocol.SECURED, parts.key().mode().isPresent())
                .put("$db", "admin")
                .build();
        RawDocument answer = ask.apply(hello);
        byte[] theirs = answer.get("nonce") instanceof BsonBinary nonce ? nonce.getData() : new byte[0];
        RawBuilder prove = new RawBuilder()
                .put(ClusterProtocol.PROVE, 1)
                .put(ClusterProtocol.EXCLUSIVE, exclusive)
                .put("$db", "admin");
        ClusterKey key = parts.key();
        BsonDocument greeting = key.introduction()
                .greet(answer.get(ClusterProtocol.REPLICA_SET) instanceof BsonString set ? set.getValue() : "");
        if (!greeting.isEmpty()) {
            prove.put(ClusterProtocol.GREETING, greeting);
        }
        RawDocument proven;
        boolean authenticated;
        if (key.mode().isEmpty() || !BsonBoolean.TRUE.equals(answer.get(ClusterProtocol.SECURED))) {
            SharedSecret secret = key.unsecured()
                    .orElseThrow(() -> AUTHENTICATION_FAILED.because(
                            "the process at %s was started without --keyFile or --clusterAuthMode", address));
            prove.put("proof", new BsonBinary(secret.clientProof(mine, theirs)));
            authenticated = SharedSecret.matches(secret.serverProof(mine, theirs), answer.get("proof"));
            proven = authenticated ? ask.apply(prove.build()) : RawDocument.EMPTY;
        } else if (key.mode().get().sendsCertificate()) {
            // The TLS handshake has already authenticated the server.
            proven = ask.apply(prove.put("x509", true).build());
            authenticated = proven.find("ok") != null;
        } else {
            List<SharedSecret> keys = key.keys(
                    answer.get(ClusterProtocol.SALT) instanceof BsonBinary salt
                                    && salt.getData().length == ClusterProtocol.NONCE
                            ? Optional.of(salt)
                            : Optional.empty());
            BsonArray proofs = new BsonArray();
            keys.forEach(secret -> proofs.add(new BsonBinary(secret.clientProof(mine, theirs))));
            proven = ask.apply(prove.put("proofs", proofs).build());
            BsonValue proof = proven.get("proof");
            authenticated =
                    keys.stream().anyMatch(secret -> SharedSecret.matches(secret.serverProof(mine, theirs), proof));
        }
        if (!authenticated) {
            throw AUTHENTICATION_FAILED.because("the process at %s does not have this cluster's key", address);
        }
        // A server from before HOST_HISTORIES does not state its format in a reply.
        int maxFormat = answer.get(ClusterProtocol.MAX_FORMAT) instanceof BsonInt32 stated
                ? stated.getValue()
                : DataFormat.HOST_HISTORIES.since() - 1;
        Optional<String> absent =
                proven.get(ClusterProtocol.GREETING) instanceof BsonDocument theirGreeting && !theirGreeting.isEmpty()
                        ? key.introduction().whyAbsent(theirGreeting)
                        : key.introduction().whyTooOld(address, maxFormat, () -> hello(ask));
        if (absent.isPresent()) {
            throw ErrorCode.HOST_UNREACHABLE.because("%s %s: %s", PeerConnection.NOT_CONNECTED, address, absent.get());
        }
        return mine;
    }

    private static BsonDocument hello(UnaryOperator<RawDocument> ask) {
        try {
            return ask.apply(
                            new RawBuilder().put("hello", 1).put("$db", "admin").build())
                    .toBson();
        } catch (CommandException e) {
            if (e.code() == ErrorCode.NOT_PRIMARY_OR_SECONDARY) {
                return new BsonDocument(); // A detached member refuses all requests of the cluster anyway.
            }
            throw e;
        }
    }
}
