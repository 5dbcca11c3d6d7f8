package io.ostraka.node.write;

import io.ostraka.core.memory.MemoryAccount;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Charges the current request for the index keys of one proposal's documents. When memory is short, the proposal ends
 * early instead of failing. Not thread-safe.
 */
@NullMarked
public final class ProposalKeys {
    private static final long UNCHARGED_BYTES = 512 << 10;

    /** The objects that hold one copy of a key. */
    private static final long KEY_OVERHEAD_BYTES = 48;

    private long bytes;
    private boolean full;

    public void add(List<DocumentKeys> indexes) {
        for (DocumentKeys index : indexes) {
            bytes += index.bytes() + KEY_OVERHEAD_BYTES * index.keys().size();
        }
        full |= bytes > UNCHARGED_BYTES && !MemoryAccount.current().tryHoldExpansion(MemoryAccount.COPIES * bytes);
    }

    /** Whether the next document belongs in another proposal. */
    public boolean isFull() {
        return full || bytes >= WriteLimits.PROPOSAL_KEY_BYTES;
    }
}
