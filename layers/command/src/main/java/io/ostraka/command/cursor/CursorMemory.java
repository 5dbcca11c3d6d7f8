package io.ostraka.command.cursor;

import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.User;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Charges idle cursors to the memory pool. The last quarter of their memory and of their number is kept for users who
 * hold little, so that one user cannot prevent the others from opening cursors. Thread-safe.
 */
@NullMarked
final class CursorMemory {
    /** Without access control there are no users, and the reserve is kept for cursors up to this size. */
    private static final long SMALL_CURSOR_BYTES = 64 << 10;

    private static final int RESERVE_DIVISOR = 4;
    private static final int LIGHT_USER_DIVISOR = 16;

    private record Total(long bytes, int cursors) {}

    private final MemoryPool pool;
    private final int maxCursors;
    private final Map<String, Total> byUser = new HashMap<>();
    private int cursors;

    CursorMemory(MemoryPool pool, int maxCursors) {
        this.pool = pool;
        this.maxCursors = maxCursors;
    }

    /** One cursor's charge. */
    final class Charge implements AutoCloseable {
        private final MemoryAccount account = new MemoryAccount(pool, Ceiling.IDLE);
        private final String user;
        private long held;

        Charge(User owner) {
            user = owner.effective()
                    .map(named -> named.database() + "." + named.name())
                    .orElse("");
        }

        /** Sets the charge, or throws ExceededMemoryLimit. */
        void resize(long bytes) {
            synchronized (CursorMemory.this) {
                int opened = Long.signum(bytes) - Long.signum(held);
                long more = bytes - held;
                Total before = byUser.getOrDefault(user, new Total(0, 0));
                Total after = new Total(before.bytes() + more, before.cursors() + opened);
                if (more > 0 && !isFair(bytes, opened, after)) {
                    throw MemoryAccount.overloaded(MemoryUse.RETAINED, bytes);
                }
                account.add(MemoryUse.RETAINED, more);
                held = bytes;
                cursors += opened;
                byUser.compute(user, (_, _) -> after.cursors() == 0 ? null : after);
            }
        }

        private boolean isFair(long bytes, int opened, Total total) {
            long limit = pool.limit(Ceiling.IDLE);
            long others = pool.reserved(Ceiling.IDLE) - held;
            boolean scarce = others > 0 && others + bytes > limit - limit / RESERVE_DIVISOR;
            if (user.isEmpty()) {
                return !scarce || bytes <= SMALL_CURSOR_BYTES;
            }
            boolean crowded = opened > 0 && cursors >= maxCursors - maxCursors / RESERVE_DIVISOR;
            return (!scarce || total.bytes() <= limit / LIGHT_USER_DIVISOR)
                    && (!crowded || total.cursors() <= maxCursors / LIGHT_USER_DIVISOR);
        }

        @Override
        public void close() {
            resize(0);
        }
    }
}
