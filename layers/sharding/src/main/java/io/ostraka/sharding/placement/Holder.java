package io.ostraka.sharding.placement;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.state.MigratedRange;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** The operation on whose behalf a {@link CriticalSection} blocks a collection. */
@NullMarked
public sealed interface Holder {
    Namespace namespace();

    UUID collection();

    /** A DDL operation that is about to track a collection. It blocks every key, and has no state document on the shard. */
    record Ddl(Namespace namespace, UUID collection, ShardKey key) implements Holder {}

    /** A migration's donor. It blocks the migrating range, and follows the collection through a rename. */
    record Migration(MigratedRange migration) implements Holder {
        @Override
        public Namespace namespace() {
            return migration.namespace();
        }

        @Override
        public UUID collection() {
            return migration.collection();
        }
    }

    /** One attempt of a resharding's donor. It blocks every key. A later attempt supersedes an earlier one. */
    record Resharding(UUID id, Namespace namespace, UUID collection, int attempt) implements Holder {
        /** Returns the error for a request of an attempt that has ended. */
        public static CommandException timedOut() {
            return ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                    "The resharding critical section timed out before the commit");
        }
    }
}
