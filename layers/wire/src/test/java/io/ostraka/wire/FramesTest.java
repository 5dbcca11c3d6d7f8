package io.ostraka.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.FrameException;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Sockets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Frames come out as they went in, however the network cuts and joins them. */
@Timeout(60)
class FramesTest {
    /** Around the sizes of the buffer, and of what is allocated at once. */
    private static final int[] SIZES = {
        16, 17, 300, 1023, 1024, 1025, 2047, 2048, 2049, 4095, 4096, 4097, 70_000, (1 << 20) - 1, (1 << 20) + 1
    };

    private final Random random = new Random(7);
    private Acceptor acceptor;
    private Socket client;
    private Link link;

    @BeforeEach
    void connect() throws IOException {
        acceptor = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM).listen("127.0.0.1", 0);
        client = new Socket("127.0.0.1", acceptor.port());
        client.setTcpNoDelay(true);
        link = acceptor.accept();
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        link.close();
        acceptor.close();
    }

    private byte[] frame(int size) {
        byte[] frame = new byte[size];
        random.nextBytes(frame);
        Bytes.putInt(frame, 0, size);
        return frame;
    }

    /** @param most bytes at once */
    @ParameterizedTest
    @ValueSource(ints = {1, 15, 16, 17, 1024, 4097, 3_000_000})
    void anyCuts(int most) throws Exception {
        List<byte[]> frames = new ArrayList<>();
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int i = 0; i < 200 && all.size() < 2000L * most; i++) {
            byte[] frame = frame(SIZES[random.nextInt(most < 1000 ? 9 : SIZES.length)]);
            frames.add(frame);
            all.writeBytes(frame);
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> sending = threads.submit(() -> {
                byte[] bytes = all.toByteArray();
                for (int at = 0; at < bytes.length; ) {
                    int some = Math.min(1 + random.nextInt(most), bytes.length - at);
                    client.getOutputStream().write(bytes, at, some);
                    at += some;
                }
                return null;
            });
            for (int i = 0; i < frames.size(); i++) {
                if (i % 16 == 0) {
                    assertThat(link.isAbandoned()).isFalse(); // as while a request runs
                }
                assertThat(Arrays.equals(link.receive(), frames.get(i))).isTrue();
                assertThat(link.receivingSinceNanos()).isZero();
            }
            sending.get();
        }
        client.close();
        assertThat(link.isAbandoned()).isTrue();
        assertThat(link.receive()).isNull();
    }

    @Test
    void whatEndsWithinAFrameIsToldFromWhatEndsBetween() throws IOException {
        byte[] frame = frame(2000);
        client.getOutputStream().write(frame);
        client.getOutputStream().write(frame, 0, 1999);
        client.close();
        assertThat(link.receive()).isEqualTo(frame);
        assertThat(link.isAbandoned()).as("something has arrived").isFalse();
        assertThatThrownBy(link::receive).isInstanceOf(FrameException.class);
        assertThat(link.receivingSinceNanos()).isZero();
    }
}
