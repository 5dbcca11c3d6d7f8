package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import java.util.function.Supplier;

/** Provides the default read and write concerns. Must be thread-safe and fast. */
public interface DefaultConcerns {
    DefaultConcerns NONE = new DefaultConcerns() {
        @Override
        public Optional<RawDocument> write() {
            return Optional.empty();
        }

        @Override
        public Optional<RawDocument> read() {
            return Optional.empty();
        }
    };

    /** Waits for the first load of the defaults, so that a write cannot miss its concern. */
    default void awaitLoaded(Supplier<Operation> waiter) {}

    Optional<RawDocument> write();

    Optional<RawDocument> read();
}
