package io.ostraka.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class SpareCarriersTest {
    @Test
    void aProbeRunsWhileEveryCarrierIsHeld() throws InterruptedException {
        var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
        int normal = scheduler.getParallelism();
        CountDownLatch held = new CountDownLatch(normal);
        CountDownLatch probed = new CountDownLatch(1);
        try {
            for (int i = 0; i < normal; i++) {
                Thread.startVirtualThread(() -> {
                    held.countDown();
                    while (probed.getCount() > 0) {
                        Thread.onSpinWait();
                    }
                });
            }
            assertThat(held.await(1, TimeUnit.MINUTES)).isTrue();
            SpareCarriers carriers = new SpareCarriers();
            for (int check = 0; check < 60 && !probed.await(check * 20L, TimeUnit.MILLISECONDS); check++) {
                carriers.startProbe(probed::countDown);
            }
            assertThat(probed.getCount()).isZero();
        } finally {
            probed.countDown();
            scheduler.setParallelism(normal);
        }
    }
}
