package io.ostraka.acceptance.support;

import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import java.util.ArrayList;
import java.util.List;

/** Fills this JVM's memory pool up to a ceiling, so that only small requests are admitted under it. */
public final class FullPool implements AutoCloseable {
    private final List<MemoryAccount> accounts = new ArrayList<>();

    public FullPool(Ceiling ceiling) {
        long bytes = MemoryPool.HEAP.capacity();
        while (bytes > MemoryAccount.STEP_BYTES) {
            if (!open(ceiling).tryHold(MemoryUse.DOCUMENTS, bytes)) {
                bytes /= 2;
            }
        }
        open(ceiling).hold(MemoryUse.DOCUMENTS, MemoryPool.HEAP.capacity() / 10);
    }

    private MemoryAccount open(Ceiling ceiling) {
        accounts.add(new MemoryAccount(MemoryPool.HEAP, ceiling));
        return accounts.getLast();
    }

    @Override
    public void close() {
        accounts.forEach(MemoryAccount::close);
    }
}
