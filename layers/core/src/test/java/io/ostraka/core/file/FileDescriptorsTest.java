package io.ostraka.core.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.FileDescriptors.ConnectionKind;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class FileDescriptorsTest {

    private static final int LIMIT = 65_536;
    private static final int FULL = LIMIT - 2_048;

    private long open;
    private long nanos;
    private int counts;
    private final FileDescriptors descriptors = new FileDescriptors(this::count, () -> nanos);

    @Test
    void evictionLeavesRoomForTheOtherServersOfAProcess() {
        open = FULL + 10;
        open -= descriptors.countShortage();
        assertThat(descriptors.admitConnection()).isTrue();
    }

    @Test
    void reconnectingClientsShareACount() {
        open = FULL;
        for (int i = 0; i < 1_000; i++) {
            assertThat(descriptors.admitConnection()).isFalse();
        }
        assertThat(counts).isLessThan(10);
    }

    @Test
    void clientsLeaveRoomForTheCluster() {
        while (descriptors.admitConnection()) {
            open++;
        }
        assertThat(open).isBetween((long) FULL, FULL + 256L);
        assertThat(descriptors.hasRoomForCluster()).isTrue();
    }

    @Test
    void admitsClientsSoonAfterOthersDisconnect() {
        open = FULL;
        assertThat(descriptors.admitConnection()).isFalse();
        open = 100;
        nanos += TimeUnit.MILLISECONDS.toNanos(300);
        assertThat(descriptors.admitConnection()).isTrue();
    }

    @Test
    void evictionsEndAShortageBeforeTheNextCount() {
        open = FULL;
        assertThat(descriptors.admitConnection()).isFalse();
        descriptors.creditEvicted(600);
        assertThat(descriptors.admitConnection()).isTrue();
    }

    @Test
    void storesReclaimTheReserveOnceFromServersWithManyConnections() {
        AtomicInteger large = addServer(ConnectionKind.BUSY, 60_000);
        AtomicInteger small = addServer(ConnectionKind.IDLE, 100);
        descriptors.addStore(this);
        open = FULL + 1_000;
        descriptors.reclaimForStores();
        assertThat(large).hasValue(60_000);

        open = FULL + 1_100;
        descriptors.reclaimForStores();
        descriptors.reclaimForStores();
        assertThat(large).hasValue(58_900);
        assertThat(small).hasValue(100);
    }

    @Test
    void idleClientsCloseBeforeTheClusterConnectionsOfAnotherServer() {
        AtomicInteger shard = addServer(ConnectionKind.CLUSTER, 40_000);
        AtomicInteger router = addServer(ConnectionKind.IDLE, 20_000);
        descriptors.addStore(this);
        open = FULL + 1_100;
        descriptors.reclaimForStores();
        assertThat(shard).hasValue(40_000);
        assertThat(router).hasValue(18_900);
    }

    private AtomicInteger addServer(ConnectionKind held, int connections) {
        AtomicInteger remaining = new AtomicInteger(connections);
        descriptors.addServer(new FileDescriptors.Connections(remaining::get, (kind, count) -> {
            int closed = kind == held ? count : 0;
            remaining.addAndGet(-closed);
            return closed;
        }));
        return remaining;
    }

    private FileDescriptors.Usage count() {
        counts++;
        return new FileDescriptors.Usage(open, LIMIT);
    }
}
