package io.ostraka.wire.tls;

import java.nio.ByteBuffer;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;

/** Runs a TLS handshake in memory, to find out whether two members could connect with a set of certificates. */
@NullMarked
final class TrialHandshake {
    private static final int BUFFER_BYTES = 256 << 10;

    /** Far more records than any handshake has. */
    private static final int MAX_STEPS = 200;

    private TrialHandshake() {}

    /** Returns the reason if the handshake fails. */
    static Optional<String> failure(SSLEngine client, SSLEngine server) {
        ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer plain = ByteBuffer.allocate(BUFFER_BYTES);
        try {
            client.setUseClientMode(true);
            server.setUseClientMode(false);
            client.beginHandshake();
            server.beginHandshake();
            for (int i = 0; i < MAX_STEPS; i++) {
                if (isDone(client) && isDone(server)) {
                    return Optional.empty();
                }
                step(client, toClient, toServer, plain);
                step(server, toServer, toClient, plain);
            }
            return Optional.of("the handshake does not finish");
        } catch (SSLException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isDone(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING;
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer plain) throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_TASK -> engine.getDelegatedTask().run();
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            default -> {
                engine.unwrap(in.flip(), plain);
                in.compact();
            }
        }
    }
}
