package io.ostraka.undo.plan;

import static io.ostraka.undo.source.LoggedWrite.ORDER_BYTES;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.file.Sorter;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.LoggedWrite;
import io.ostraka.undo.source.Selector;
import io.ostraka.undo.source.State;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the changes that reverse selected writes to a collection, from all of its writes in a period. A document's previous
 * version is the one that the preceding write stored, or else that of the period's start, which is looked up. Single-use.
 */
@NullMarked
public final class WriteReverser implements AutoCloseable {
    private static final String UNKNOWN = "its shard key changed during the period";
    private static final int MAX_LOOKUPS = 1_000;
    private static final int MAX_LOOKUP_BYTES = 1 << 20;

    /**
     * What is reversed.
     *
     * @param past the state at the period's start; empty if the collection did not exist then
     * @param filter a document is restored if it passes, before or after the selected writes
     * @param fixedShardKeys whether an equal {@code _id} under another shard key is always another document
     */
    public record Request(
            Selector selector,
            CollectionInfo collection,
            Optional<State> past,
            Predicate<RawDocument> filter,
            boolean fixedShardKeys) {}

    /** The selected writes to one {@code _id}. {@code key} is the document key of the first. */
    private record Written(RawDocument key, long position, List<DocumentWrites.Effect> effects, int shardKeys) {}

    private record PastVersion(ByteBuffer shardKey, long offset) {}

    private final Request request;
    private final Identity identity;
    private final Meter meter;
    /** A record is a document key and the document, if any. */
    private final RecordFile versions;

    private final Sorter sorter;
    private final Map<ByteBuffer, Written> held = new LinkedHashMap<>();
    private final Set<BsonValue> selectedUuids = new HashSet<>();
    private long heldBytes;

    public WriteReverser(Request request, Path scratch, Meter meter) {
        this.request = request;
        this.meter = meter;
        identity = new Identity(request.collection());
        versions = RecordFile.create(scratch.resolve("versions"));
        sorter = new Sorter(scratch.resolve("writes"));
    }

    /** Takes the writes in any order. */
    public void add(LoggedWrite write) {
        RawDocument key = write.key();
        byte[] document = write.document().map(RawDocument::toByteArray).orElseGet(() -> new byte[0]);
        boolean isSelected = request.selector().selects(write.kind(), write.id());
        if (isSelected) {
            selectedUuids.add(write.uuid());
        }
        ByteBuffer id = identity.id(key);
        sorter.add(
                ByteBuffer.allocate(id.capacity() + ORDER_BYTES)
                        .put(id)
                        .put(write.order())
                        .array(),
                ByteBuffer.allocate(Long.BYTES + 2)
                        .putLong(versions.append(key.toByteArray(), document))
                        .put((byte) (isSelected ? 1 : 0))
                        .put((byte) (write.kind().equals("insert") ? 1 : 0))
                        .array());
        meter.transfer(write.stored().size());
    }

    /** The UUIDs of the collections that the selected writes went to, which can have had one name in turn. */
    public Set<BsonValue> selectedUuids() {
        return selectedUuids;
    }

    /** Call it after the last write. */
    public void reverse(ChangeSink sink) {
        ByteBuffer id = ByteBuffer.allocate(0);
        DocumentWrites writes = new DocumentWrites();
        for (Iterator<KeyedRuns.Row> rows = sorter.sorted(); rows.hasNext(); ) {
            KeyedRuns.Row row = rows.next();
            ByteBuffer next = ByteBuffer.wrap(Arrays.copyOf(row.key(), row.key().length - ORDER_BYTES));
            if (!next.equals(id)) {
                hold(id, writes, sink);
                id = next;
                writes = new DocumentWrites();
            }
            writes.add(decode(row));
            meter.advance(0);
        }
        hold(id, writes, sink);
        flush(sink);
    }

    private DocumentWrites.Write decode(KeyedRuns.Row row) {
        ByteBuffer value = ByteBuffer.wrap(row.value());
        long offset = value.getLong();
        boolean isSelected = value.get() == 1;
        boolean inserts = value.get() == 1;
        List<byte[]> stored = versions.read(offset);
        return new DocumentWrites.Write(
                offset,
                ByteBuffer.wrap(row.key()).getLong(row.key().length - ORDER_BYTES),
                isSelected,
                inserts ? Optional.empty() : Optional.of(identity.shardKey(RawDocument.of(stored.getFirst()))),
                documentOf(stored).map(identity::shardKey));
    }

    private static Optional<RawDocument> documentOf(List<byte[]> stored) {
        return Optional.of(stored.getLast()).filter(bytes -> bytes.length > 0).map(RawDocument::of);
    }

    private void hold(ByteBuffer id, DocumentWrites writes, ChangeSink sink) {
        List<DocumentWrites.Effect> effects = writes.finish();
        if (effects.isEmpty()) {
            return;
        }
        RawDocument key = RawDocument.of(versions.read(writes.firstSelected()).getFirst());
        held.put(id, new Written(key, writes.firstSelected(), effects, writes.shardKeys()));
        heldBytes += key.size();
        if (held.size() == MAX_LOOKUPS || heldBytes >= MAX_LOOKUP_BYTES) {
            flush(sink);
        }
    }

    private void flush(ChangeSink sink) {
        Map<ByteBuffer, List<PastVersion>> past =
                request.past().filter(_ -> !held.isEmpty()).map(this::lookUp).orElse(Map.of());
        held.forEach((id, written) -> reverse(written, past.getOrDefault(id, List.of()), sink));
        held.clear();
        heldBytes = 0;
    }

    private Map<ByteBuffer, List<PastVersion>> lookUp(State past) {
        RawDocument filter = identity.filter(
                held.values().stream().map(Written::key).toList(),
                request.fixedShardKeys() && held.values().stream().allMatch(each -> each.shardKeys() == 1));
        return past.read(reader -> {
            Map<ByteBuffer, List<PastVersion>> byId = new HashMap<>();
            try (Stream<RawDocument> found = reader.read(request.collection().namespace(), filter)) {
                found.forEach(document -> {
                    long offset = versions.append(new byte[0], document.toByteArray());
                    byId.computeIfAbsent(identity.id(document), _ -> new ArrayList<>())
                            .add(new PastVersion(identity.shardKey(document), offset));
                    meter.transfer(document.size());
                });
            }
            return byId;
        });
    }

    private void reverse(Written written, List<PastVersion> past, ChangeSink sink) {
        List<Change> changes = new ArrayList<>();
        for (DocumentWrites.Effect effect : written.effects()) {
            List<Long> before = effect.before() != DocumentWrites.PAST
                    ? List.of(effect.before())
                    : past.stream()
                            .filter(version -> version.shardKey().equals(effect.shardKey()))
                            .map(PastVersion::offset)
                            .toList();
            if (before.size() != 1) {
                sink.skip(written.key(), UNKNOWN);
                return;
            }
            changes.add(new Change(read(effect.after()), read(before.getFirst()), true));
        }
        boolean sharedId = request.fixedShardKeys()
                || written.shardKeys() > written.effects().size()
                || past.size() > 1
                || past.stream()
                        .anyMatch(version -> written.effects().stream()
                                .noneMatch(effect -> effect.shardKey().equals(version.shardKey())));
        List<Change> inScope = joinMove(changes).stream()
                .filter(change -> !change.expected().equals(change.wanted())
                        && change.documents().stream().anyMatch(request.filter()))
                .toList();
        if (!inScope.isEmpty() && written.effects().stream().anyMatch(DocumentWrites.Effect::overwritten)) {
            sink.skip(written.key(), StoredDocuments.WRITTEN_SINCE);
        } else {
            inScope.forEach(change -> sink.add(
                    new Change(change.expected(), change.wanted(), sharedId || inScope.size() > 1),
                    written.position()));
        }
    }

    /** A document whose shard key changed must leave the new key and return to the old one in a single change. */
    private static List<Change> joinMove(List<Change> all) {
        List<Change> changes =
                all.stream().filter(change -> !change.documents().isEmpty()).toList();
        List<RawDocument> expected =
                changes.stream().flatMap(change -> change.expected().stream()).toList();
        List<RawDocument> wanted =
                changes.stream().flatMap(change -> change.wanted().stream()).toList();
        return expected.size() == 1 && wanted.size() == 1
                ? List.of(new Change(Optional.of(expected.getFirst()), Optional.of(wanted.getFirst()), true))
                : changes;
    }

    private Optional<RawDocument> read(long version) {
        return version == DocumentWrites.ABSENT ? Optional.empty() : documentOf(versions.read(version));
    }

    @Override
    public void close() {
        try (versions) {
            sorter.close();
        }
    }
}
