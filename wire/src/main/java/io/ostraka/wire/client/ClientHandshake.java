package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.AUTHENTICATION_FAILED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.message.ClusterProtocol;
import java.util.function.UnaryOperator;
import org.bson.BsonBinary;

/** The connecting end of the handshake between processes of one cluster; see {@link ClusterProtocol}. */
final class ClientHandshake {
    private ClientHandshake() {}

    /**
     * Proves on both ends that they have the cluster's key.
     *
     * @param exclusive whether the connection is to carry one request at a time
     * @param ask sends a request and answers the reply, an error as an exception
     * @return the nonce by which the other end knows this connection
     * @throws io.ostraka.core.error.CommandException 18 where one of them does not have it
     */
    static byte[] shakeHands(
            String address, ClusterClient.Parts parts, boolean exclusive, UnaryOperator<RawDocument> ask) {
        byte[] mine = ClusterProtocol.nonce(parts.ids());
        RawDocument hello = new RawBuilder()
                .put(ClusterProtocol.HELLO, 1)
                .put("v", ClusterProtocol.VERSION)
                .put("nonce", new BsonBinary(mine))
                .put("$db", "admin")
                .build();
        RawDocument answer = ask.apply(hello);
        byte[] theirs = answer.get("nonce") instanceof BsonBinary nonce ? nonce.getData() : new byte[0];
        byte[] proof = answer.get("proof") instanceof BsonBinary binary ? binary.getData() : new byte[0];
        if (!ClusterKey.same(parts.key().serverProof(mine, theirs), proof)) {
            throw AUTHENTICATION_FAILED.because("the process at %s does not have this cluster's key", address);
        }
        RawDocument prove = new RawBuilder()
                .put(ClusterProtocol.PROVE, 1)
                .put("proof", new BsonBinary(parts.key().clientProof(mine, theirs)))
                .put(ClusterProtocol.EXCLUSIVE, exclusive)
                .put("$db", "admin")
                .build();
        if (ask.apply(prove).find("ok") == null) {
            throw AUTHENTICATION_FAILED.because("The cluster handshake with %s failed", address);
        }
        return mine;
    }
}
