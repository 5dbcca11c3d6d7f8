package io.ostraka.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.embedded.EmbeddedCluster;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class SpareCarriersTest {
    private static final CountDownLatch INITIALIZING = new CountDownLatch(1);
    private static final CompletableFuture<Boolean> UNPINNED_THREAD_RAN = new CompletableFuture<>();

    /** The threads that need this class keep their carriers until another virtual thread has run. */
    private static final class Blocking {
        static final boolean READY = await();

        private static boolean await() {
            INITIALIZING.countDown();
            return UNPINNED_THREAD_RAN.join();
        }
    }

    @Test
    void anEmbeddedClusterSurvivesClassLoadingThatHoldsEveryCarrier() throws InterruptedException {
        var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
        int normal = scheduler.getParallelism();
        CountDownLatch started = new CountDownLatch(normal);
        List<CompletableFuture<Boolean>> loaders = new ArrayList<>();
        try (var _ = EmbeddedCluster.start()) {
            for (int i = 0; i < normal; i++) {
                loaders.add(CompletableFuture.supplyAsync(
                        () -> {
                            started.countDown();
                            return Blocking.READY;
                        },
                        Thread::startVirtualThread));
            }
            assertThat(started.await(1, TimeUnit.MINUTES) && INITIALIZING.await(1, TimeUnit.MINUTES))
                    .isTrue();
            addBacklogToEveryQueue();
            Thread.startVirtualThread(() -> UNPINNED_THREAD_RAN.complete(true));

            assertThat(loaders)
                    .allSatisfy(loader -> assertThat(loader)
                            .succeedsWithin(1, TimeUnit.MINUTES)
                            .isEqualTo(true));
        } finally {
            UNPINNED_THREAD_RAN.complete(false);
        }
        assertThat(scheduler.getParallelism()).isEqualTo(normal);
    }

    /** Each platform thread submits to a random queue of the scheduler. */
    private static void addBacklogToEveryQueue() throws InterruptedException {
        for (int i = 0; i < 200; i++) {
            Thread.ofPlatform().start(() -> Thread.startVirtualThread(() -> {})).join();
        }
    }
}
