package io.ostraka.acceptance.security;

import io.ostraka.core.bson.RawDocument;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link SmallServers} for one test class, and checks that they still work after each test. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SmallServersFixture {
    static final int EXCEEDED_MEMORY_LIMIT = 146;

    final SmallServers servers = new SmallServers();

    @BeforeAll
    void startServers(@TempDir Path directory) throws IOException {
        servers.start(directory);
    }

    @AfterAll
    void stopServers() {
        servers.close();
    }

    @AfterEach
    void serversStillWork() throws IOException {
        servers.assertServing(servers.router);
    }

    /** Sends a command to the router as root, on a new connection. */
    RawDocument send(String json) throws IOException {
        try (WireClient client = new WireClient(servers.router, "root")) {
            return client.send(WireClient.command(json));
        }
    }

    static String join(int count, IntFunction<String> element) {
        return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(","));
    }
}
