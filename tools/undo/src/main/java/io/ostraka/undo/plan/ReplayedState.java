package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.LoggedWrite;
import io.ostraka.undo.source.QueryContext;
import io.ostraka.undo.source.State;
import io.ostraka.undo.source.StateReader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A state with later writes applied to its documents. Shards accept writes until a drop reaches them, but the last state that can be
 * read precedes the drop's start. It holds a key for each written document in memory. Not thread-safe.
 */
@NullMarked
public final class ReplayedState implements State, AutoCloseable {
    private static final long DELETED = -1;

    private record Key(ByteBuffer id, ByteBuffer shardKey) {}

    private record Version(ByteBuffer order, long offset) {}

    private final State base;
    private final BiConsumer<CollectionInfo, Consumer<LoggedWrite>> writes;
    private final RecordFile documents;
    private final Map<String, Map<Key, Version>> versions = new HashMap<>();
    private @Nullable List<CollectionInfo> collections;

    /** {@code writes} passes a collection's later writes, in any order. */
    public ReplayedState(State base, BiConsumer<CollectionInfo, Consumer<LoggedWrite>> writes, Path scratch) {
        this.base = base;
        this.writes = writes;
        documents = RecordFile.create(scratch.resolve("replayed"));
    }

    @Override
    public <T> T read(Function<StateReader, T> work) {
        return base.read(reader -> work.apply(new Reader(reader)));
    }

    private Map<Key, Version> lastVersions(CollectionInfo collection) {
        Identity identity = new Identity(collection);
        Map<Key, Version> last = new HashMap<>();
        writes.accept(collection, write -> {
            Key before = keyOf(identity, write.key());
            Optional<Key> after = write.document().map(document -> keyOf(identity, document));
            if (!after.equals(Optional.of(before))) {
                last.merge(before, new Version(write.order(), DELETED), ReplayedState::later);
            }
            after.ifPresent(key -> last.merge(
                    key,
                    new Version(
                            write.order(),
                            documents.append(write.document().orElseThrow().toByteArray())),
                    ReplayedState::later));
        });
        return last;
    }

    private static Key keyOf(Identity identity, RawDocument document) {
        return new Key(identity.id(document), identity.shardKey(document));
    }

    private static Version later(Version one, Version other) {
        return Arrays.compareUnsigned(one.order().array(), other.order().array()) > 0 ? one : other;
    }

    private final class Reader implements StateReader {
        private final StateReader earlier;

        Reader(StateReader earlier) {
            this.earlier = earlier;
        }

        @Override
        public List<CollectionInfo> collections() {
            if (collections == null) {
                collections = earlier.collections();
            }
            return collections;
        }

        @Override
        public BsonDocument uuids(String database) {
            return earlier.uuids(database);
        }

        @Override
        public boolean isInOtherDatabase(BsonBinary uuid, String database) {
            return earlier.isInOtherDatabase(uuid, database);
        }

        @Override
        public Stream<RawDocument> read(String namespace, RawDocument filter) {
            return collections().stream()
                    .filter(collection -> collection.namespace().equals(namespace))
                    .findFirst()
                    .map(collection -> replayed(collection, filter))
                    .orElseGet(() -> earlier.read(namespace, filter));
        }

        private Stream<RawDocument> replayed(CollectionInfo collection, RawDocument filter) {
            Map<Key, Version> last = versions.computeIfAbsent(collection.namespace(), _ -> lastVersions(collection));
            if (last.isEmpty()) {
                return earlier.read(collection.namespace(), filter);
            }
            Identity identity = new Identity(collection);
            Stream<RawDocument> written = last.values().stream()
                    .map(Version::offset)
                    .filter(offset -> offset != DELETED)
                    .sorted()
                    .map(offset -> RawDocument.of(documents.read(offset).getFirst()))
                    .filter(QueryContext.matcher(filter, collection));
            return Stream.concat(
                    earlier.read(collection.namespace(), filter)
                            .filter(document -> !last.containsKey(keyOf(identity, document))),
                    written);
        }
    }

    @Override
    public void close() {
        documents.close();
    }
}
