package io.ostraka.sharding.reshard;

import io.ostraka.node.migration.ReshardWriter;
import java.util.concurrent.atomic.LongAdder;

/** What a recipient has done since its job began. Safe for many threads. */
final class CopyCounts {
    private final LongAdder documents = new LongAdder();
    private final LongAdder bytes = new LongAdder();
    private final LongAdder inserts = new LongAdder();
    private final LongAdder updates = new LongAdder();
    private final LongAdder deletes = new LongAdder();

    void cloned(ReshardWriter.Written written, int size) {
        documents.add(written.inserted());
        bytes.add(size);
    }

    void applied(ReshardWriter.Written written) {
        inserts.add(written.inserted());
        updates.add(written.updated());
        deletes.add(written.deleted());
    }

    long documents() {
        return documents.sum();
    }

    long bytes() {
        return bytes.sum();
    }

    long inserts() {
        return inserts.sum();
    }

    long updates() {
        return updates.sum();
    }

    long deletes() {
        return deletes.sum();
    }
}
