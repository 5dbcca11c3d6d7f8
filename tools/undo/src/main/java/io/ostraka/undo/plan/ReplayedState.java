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
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A state with later writes applied to its documents. Shards accept writes until a drop reaches them, but the last state that can be
 * read precedes the drop's start. It holds a key for each written document in memory. Not thread-safe.
 *
 * <p>A client can create a collection again during a {@code dropDatabase}, which then drops it a second time. That interim collection
 * adds only the documents whose {@code _id} the original lacks.
 */
@NullMarked
public final class ReplayedState implements State, AutoCloseable {
    private static final long DELETED = -1;
    private static final ByteBuffer NO_SHARD_KEY = ByteBuffer.allocate(0);

    private record Key(ByteBuffer id, ByteBuffer shardKey) {}

    private record Version(ByteBuffer order, long offset) {}

    /** The last versions of the written documents, in the original collection and in interim ones. */
    private record Written(Map<Key, Version> original, Map<Key, Version> interim) {}

    private final State base;
    private final Consumer<String> warnings;
    private final BiConsumer<CollectionInfo, Consumer<LoggedWrite>> writes;
    private final RecordFile documents;
    private final Map<String, Written> versions = new HashMap<>();
    private @Nullable List<CollectionInfo> collections;

    /** {@code writes} passes a collection's later writes, in any order. */
    public ReplayedState(
            State base,
            BiConsumer<CollectionInfo, Consumer<LoggedWrite>> writes,
            Path scratch,
            Consumer<String> warnings) {
        this.warnings = warnings;
        this.base = base;
        this.writes = writes;
        documents = RecordFile.create(scratch.resolve("replayed"));
    }

    @Override
    public <T> T read(Function<StateReader, T> work) {
        return base.read(reader -> work.apply(new Reader(reader)));
    }

    private Written lastVersions(CollectionInfo collection) {
        Identity identity = new Identity(collection);
        Written written = new Written(new HashMap<>(), new HashMap<>());
        writes.accept(collection, write -> {
            if (collection.uuids().contains(write.uuid())) {
                add(write, document -> keyOf(identity, document), written.original());
            } else {
                add(write, document -> new Key(identity.id(document), NO_SHARD_KEY), written.interim());
            }
        });
        return written;
    }

    private void add(LoggedWrite write, Function<RawDocument, Key> keys, Map<Key, Version> last) {
        Key before = keys.apply(write.key());
        if (!write.document().map(keys).equals(Optional.of(before))) {
            last.merge(before, new Version(write.order(), DELETED), ReplayedState::later);
        }
        write.document()
                .ifPresent(document -> last.merge(
                        keys.apply(document),
                        new Version(write.order(), documents.append(document.toByteArray())),
                        ReplayedState::later));
    }

    private Stream<RawDocument> stored(Map<Key, Version> last) {
        return last.values().stream()
                .map(Version::offset)
                .filter(offset -> offset != DELETED)
                .sorted()
                .map(offset -> RawDocument.of(documents.read(offset).getFirst()));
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
            Written written = versions.computeIfAbsent(collection.namespace(), _ -> lastVersions(collection));
            Stream<RawDocument> past = earlier.read(collection.namespace(), filter);
            if (written.original().isEmpty() && written.interim().isEmpty()) {
                return past;
            }
            Identity identity = new Identity(collection);
            Predicate<RawDocument> matches = QueryContext.matcher(filter, collection);
            Map<Key, Version> interim = new HashMap<>(written.interim());
            Stream<RawDocument> original = Stream.concat(
                            past.filter(document -> !written.original().containsKey(keyOf(identity, document))),
                            stored(written.original()).filter(matches))
                    .map(document -> displace(interim, identity, collection, document));
            // The interim documents are chosen only after the original ones have been consumed.
            return Stream.concat(
                    original, Stream.of(interim).flatMap(left -> stored(left).filter(matches)));
        }

        private RawDocument displace(
                Map<Key, Version> interim, Identity identity, CollectionInfo collection, RawDocument original) {
            Version displaced = interim.remove(new Key(identity.id(original), NO_SHARD_KEY));
            if (displaced != null && displaced.offset() != DELETED) {
                warnings.accept(
                        collection.namespace() + " "
                                + Identity.idDocument(original).toBson().toJson()
                                + " returns as it was. A second version, written while the database was being dropped, does not.");
            }
            return original;
        }
    }

    @Override
    public void close() {
        documents.close();
    }
}
