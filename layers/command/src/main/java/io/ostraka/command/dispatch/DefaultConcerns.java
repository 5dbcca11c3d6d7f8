package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;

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

    Optional<RawDocument> write();

    Optional<RawDocument> read();
}
