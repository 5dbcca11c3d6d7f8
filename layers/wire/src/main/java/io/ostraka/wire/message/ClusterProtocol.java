package io.ostraka.wire.message;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.operation.RequestHeader;
import io.ostraka.core.time.Ids;

/**
 * What processes of one cluster say to each other before anything else.
 *
 * <pre>
 * { _ostrakaHello: 1, v: 1, maxFormat, nonce }  →  { nonce, proof: HMAC(key, "server" ‖ client's nonce ‖ server's nonce) }
 * { _ostrakaProve: 1, proof: HMAC(key, "client" ‖ server's nonce ‖ client's nonce), exclusive }  →  { ok: 1 }
 * </pre>
 *
 * When both processes have credentials, the client proves itself first, with each of its keys or with its TLS certificate:
 *
 * <pre>
 * { _ostrakaHello: 1, v: 1, maxFormat, nonce, secured: true }  →  { nonce, secured: true }
 * { _ostrakaProve: 1, proofs: [client proof], exclusive }  →  { proof: server proof with the matching key }
 * { _ostrakaProve: 1, x509: true, exclusive }              →  { ok: 1 }
 * </pre>
 *
 * Afterwards requests on the connection run side by side and are answered in any order. Each carries
 * a {@link RequestHeader}. Nobody answers
 *
 * <pre>
 * { _ostrakaCancel: request id }
 * </pre>
 *
 * which ends a request of the same connection whose sender does not wait for it any more. On an {@code exclusive} connection
 * requests come one by one, each after the answer to the one before, and are answered on the thread that reads: one of them is ended
 * from another connection, by {@code { _ostrakaCancel: request id, exclusive: the client's nonce }}.
 */
public final class ClusterProtocol {
    public static final String HELLO = "_ostrakaHello";
    public static final String PROVE = "_ostrakaProve";
    /** Says in the second message that the connection will carry one request at a time. */
    public static final String EXCLUSIVE = "exclusive";

    /** Says in the first message and its reply that the sender has credentials. */
    public static final String SECURED = "secured";

    public static final String CANCEL = "_ostrakaCancel";

    /** The field in the reply to the first message that names the server's replica set. */
    public static final String REPLICA_SET = "set";

    /** Precedes a name from {@code --configdb}, which config servers accept whatever their own name is. */
    public static final String CONFIG_SET_PREFIX = "/";

    /** Carries a Raft message between members. */
    public static final String RAFT = "_ostrakaRaft";

    /** Marks the error for a request that was discarded unread, for lack of memory, and can be sent again. */
    public static final String NOT_ADMITTED = "notAdmitted";

    /** The field in a reply's {@code $clusterTime} that a router reports as the {@code operationTime} of a write. */
    public static final String WRITE_TIME = "writeTime";

    /** The field in a reply's {@code $clusterTime} with the effects that a router records in its audit log. */
    public static final String EFFECTS = "effects";

    /** The newest data format of the sender of the first message, which identifies its release. */
    public static final String MAX_FORMAT = "maxFormat";

    /** Requests a salt for the key in the first message, and carries it in the reply. */
    public static final String SALT = "salt";

    /** The field of the second message, and of its reply, with the sender's {@code Introduction}. */
    public static final String GREETING = "greeting";

    /** The version of what our own processes say to each other; one byte. */
    public static final int VERSION = RequestHeader.VERSION;
    /** Bytes of a nonce, and of a proof. */
    public static final int NONCE = 32;

    private ClusterProtocol() {}

    /** Bytes nobody has seen before. */
    public static byte[] nonce(Ids ids) {
        byte[] nonce = new byte[NONCE];
        for (int at = 0; at < nonce.length; at += 8) {
            Bytes.putLong(nonce, at, ids.random());
        }
        return nonce;
    }
}
