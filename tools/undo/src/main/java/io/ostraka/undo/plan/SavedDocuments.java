package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.source.State;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The saved documents of one collection at one time: those that match the filter, and those that were looked up by {@code _id}. */
@NullMarked
public interface SavedDocuments extends AutoCloseable {
    /** The documents of a collection that did not exist. */
    SavedDocuments NONE = new SavedDocuments() {
        @Override
        public void scan(Listener listener) {}

        @Override
        public void lookUp(RawDocument filter, List<Probe> probes, Listener listener) {
            probes.forEach(listener::probed);
        }

        @Override
        public RawDocument read(long offset, boolean matches) {
            throw new IllegalArgumentException("No document has the offset " + offset);
        }

        @Override
        public void close() {}
    };

    /** A lookup of an {@code _id} under one shard key, or under {@link Versions#ANY_KEY}. */
    record Probe(ByteBuffer id, ByteBuffer shardKey) {}

    /** Receives saved documents, which can repeat, and the lookups that are complete. */
    interface Listener {
        void document(RawDocument document, long offset, boolean matches);

        void probed(Probe probe);
    }

    void scan(Listener listener);

    /** Saves the documents that a filter finds. Throws {@link UnavailableException}. */
    void lookUp(RawDocument filter, List<Probe> probes, Listener listener);

    RawDocument read(long offset, boolean matches);

    @Override
    void close();

    /** A record of {@code lookups} is a document, or the two fields of a probe. */
    record OnDisk(RecordFile matching, RecordFile lookups, String namespace, State state) implements SavedDocuments {
        @Override
        public void scan(Listener listener) {
            matching.forEach((fields, offset) -> listener.document(RawDocument.of(fields.getFirst()), offset, true));
            lookups.forEach((fields, offset) -> {
                if (fields.size() == 1) {
                    listener.document(RawDocument.of(fields.getFirst()), offset, false);
                } else {
                    listener.probed(new Probe(ByteBuffer.wrap(fields.getFirst()), ByteBuffer.wrap(fields.getLast())));
                }
            });
        }

        @Override
        public void lookUp(RawDocument filter, List<Probe> probes, Listener listener) {
            var _ = state.read(reader -> {
                try (Stream<RawDocument> found = reader.read(namespace, filter)) {
                    found.forEach(
                            document -> listener.document(document, lookups.append(document.toByteArray()), false));
                }
                return true;
            });
            for (Probe probe : probes) {
                lookups.append(probe.id().array(), probe.shardKey().array());
                listener.probed(probe);
            }
        }

        @Override
        public RawDocument read(long offset, boolean matches) {
            return RawDocument.of((matches ? matching : lookups).read(offset).getFirst());
        }

        @Override
        public void close() {
            try (matching;
                    lookups) {
                lookups.sync();
            }
        }
    }
}
