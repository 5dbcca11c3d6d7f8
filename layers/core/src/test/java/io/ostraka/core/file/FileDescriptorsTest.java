package io.ostraka.core.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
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
        int[] closed = new int[2];
        descriptors.addServer(new FileDescriptors.Connections(() -> 60_000, count -> closed[0] += count));
        descriptors.addServer(new FileDescriptors.Connections(() -> 100, count -> closed[1] += count));
        descriptors.addStore(this);
        open = FULL + 1_000;
        descriptors.reclaimForStores();
        assertThat(closed).containsExactly(0, 0);

        open = FULL + 1_100;
        descriptors.reclaimForStores();
        descriptors.reclaimForStores();
        assertThat(closed).containsExactly(1_100, 0);
    }

    private FileDescriptors.Usage count() {
        counts++;
        return new FileDescriptors.Usage(open, LIMIT);
    }
}
