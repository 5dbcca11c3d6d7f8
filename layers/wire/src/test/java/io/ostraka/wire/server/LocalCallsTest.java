package io.ostraka.wire.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.wire.message.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A member whose requests ignore their kills, as on a stalled disk, holds few of its callers' threads. */
@Timeout(60)
class LocalCallsTest {
    private static final RawDocument STALLED =
            new RawBuilder().put("stalled", 1).build();

    private final Semaphore entered = new Semaphore(0);
    private final CompletableFuture<Boolean> disk = new CompletableFuture<>();
    private final LocalCalls calls = new LocalCalls(
            (message, _, _) -> {
                if (message.body().equals(STALLED)) {
                    entered.release();
                    disk.join();
                }
                return Reply.of(RawDocument.EMPTY);
            },
            new NetworkCounters(1));

    @AfterEach
    void releaseDisk() {
        disk.complete(true);
    }

    @Test
    void refusesCallsBeyondItsLimit() throws Exception {
        List<Future<RawDocument>> stalled = new ArrayList<>();
        for (int i = 0; i < LocalCalls.MAX_CALLS; i++) {
            assertThat(call()).isNotNull();
            stalled.add(stall(new CompletableFuture<>()));
        }
        assertThat(call()).isNull();

        releaseDisk();
        for (Future<RawDocument> reply : stalled) {
            assertThat(reply.get()).isNotNull();
        }
        assertThat(call()).isNotNull();
    }

    @Test
    void refusesCallsUntilAKilledOneHasEnded() throws Exception {
        CompletableFuture<CommandException> killed = new CompletableFuture<>();
        Future<RawDocument> stalled = stall(killed);
        killed.complete(ErrorCode.INTERRUPTED.because("operation was interrupted"));
        assertThat(call()).isNull();

        releaseDisk();
        assertThat(stalled.get()).isNotNull();
        assertThat(call()).isNotNull();
    }

    private RawDocument call() throws IOException {
        return calls.call(RawDocument.EMPTY, Map.of(), new CompletableFuture<>());
    }

    private Future<RawDocument> stall(CompletableFuture<CommandException> killed) throws InterruptedException {
        FutureTask<RawDocument> reply = new FutureTask<>(() -> calls.call(STALLED, Map.of(), killed));
        Thread.ofPlatform().start(reply);
        entered.acquire();
        return reply;
    }
}
