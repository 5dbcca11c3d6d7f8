package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import io.ostraka.core.memory.SharedJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stores of one JVM divide the write buffers and the file descriptors while they are open. */
class SharedWriteBuffersTest {
    private static final int MEGABYTE = 1 << 20;

    @TempDir
    Path directory;

    private final StorageResources resources =
            StorageResources.open(new StorageLimits(64 * MEGABYTE, 32 * MEGABYTE, 16 * MEGABYTE, 32 * MEGABYTE, 2, 0));
    private final List<Engine> engines = new ArrayList<>();

    private Engine openWith(int megabytes) {
        Engine engine = Engine.open(directory.resolve("store" + engines.size()), resources);
        engines.add(engine);
        SharedJvm.addMember(engine);
        for (int i = 0; i < megabytes; i++) {
            Batch batch = engine.batch();
            batch.put(Family.META, new byte[] {(byte) 0xf0, (byte) i}, new byte[MEGABYTE]);
            var _ = engine.writeUnlogged(batch);
        }
        return engine;
    }

    @AfterEach
    void close() {
        engines.forEach(SharedJvm::remove);
        engines.forEach(Engine::close);
        resources.close();
    }

    @Test
    void idleStoresAboveTheirShareFlushWhenTheBuffersAreMostlyFull() {
        Engine first = openWith(12);
        Engine small = openWith(1);
        first.shareResources();
        assertThat(first.property("num-entries-active-mem-table")).isEqualTo(12);

        var _ = openWith(12);
        small.shareResources();
        first.shareResources();
        assertThat(small.property("num-entries-active-mem-table")).isEqualTo(1);
        assertThat(first.property("num-entries-active-mem-table")).isZero();
    }

    @Test
    void anOpenStoreAdoptsItsShareOfTheFileDescriptors() throws IOException {
        Engine first = openWith(0);
        List<Object> others = Stream.generate(Object::new).limit(1_000).toList();
        others.forEach(SharedJvm::addMember);
        try {
            first.shareResources();
            assertThat(Collections.max(Directories.list(first.folder(), "OPTIONS-[0-9]+")))
                    .content()
                    .contains("max_open_files=" + resources.maxOpenFiles() + "\n");
        } finally {
            others.forEach(SharedJvm::remove);
        }
    }
}
