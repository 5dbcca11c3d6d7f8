package io.ostraka.undo.plan;

import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.client.Bsons;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.State;
import io.ostraka.undo.source.StateReader;
import io.ostraka.undo.source.UnavailableException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** A local copy of a scope at one time. Each part is read from its source once, and then outlives the history. Not thread-safe. */
@NullMarked
public final class SavedState {
    /** The cursors that hold their snapshots while earlier ones are read. */
    private static final int OPEN_CURSORS = 200;

    private final Path directory;
    private final State state;
    private final Scope scope;
    private final Meter meter;

    public SavedState(Path directory, State state, Scope scope, Meter meter) {
        this.directory = Io.directory(directory);
        this.state = state;
        this.scope = scope;
        this.meter = meter;
    }

    /** Returns the collections and views by namespace. */
    public Map<String, CollectionInfo> collections() {
        Map<String, CollectionInfo> byName = new TreeMap<>();
        saved(
                        "catalog",
                        reader -> reader.collections().stream()
                                .<BsonDocument>map(CollectionInfo::stored)
                                .toList())
                .forEach(description -> byName.put(text(description, "ns"), CollectionInfo.of(description)));
        return byName;
    }

    /** Returns the namespaces by UUID, of all collections in the scope's databases. */
    public Map<BsonValue, String> namespacesByUuid() {
        Map<BsonValue, String> namespaces = new HashMap<>();
        for (String database : scope.databases()) {
            saved(Io.nameOf(database) + ".uuids", reader -> List.of(reader.uuids(database)))
                    .getFirst()
                    .forEach((name, uuid) -> namespaces.put(uuid, database + "." + name));
        }
        // The target of $out gets the UUID of a temporary collection.
        namespaces.values().removeIf(namespace -> !Catalog.isUserNamespace(namespace));
        return namespaces;
    }

    /** Whether a later collection is known to have been in another database. */
    public boolean wasInOtherDatabase(CollectionInfo later) {
        String database = Scope.databaseOf(later.namespace());
        try {
            return later.uuids().stream()
                    .anyMatch(uuid -> !saved(
                                    Io.nameOf(database + "." + uuid.asBinary().asUuid()) + ".elsewhere",
                                    reader -> reader.isInOtherDatabase(uuid.asBinary(), database)
                                            ? List.of(new BsonDocument())
                                            : List.of())
                            .isEmpty());
        } catch (UnavailableException e) {
            return false; // Saved documents stay usable after the history has expired.
        }
    }

    /** Returns a few documents that are derived from the state. */
    List<BsonDocument> saved(String name, Function<StateReader, List<BsonDocument>> derive) {
        Path path = directory.resolve(name);
        if (!Files.exists(path)) {
            List<BsonDocument> documents = state.read(derive);
            RecordFile.write(
                    path,
                    file -> documents.forEach(
                            each -> file.append(Bsons.raw(Bsons.encode(each)).toByteArray())));
        }
        return RecordFile.readAll(path).stream()
                .<BsonDocument>map(RawBsonDocument::new)
                .toList();
    }

    /** Copies the documents that match the scope's filter, unless they have been copied. */
    public void save(Collection<CollectionInfo> collections) {
        List<String> namespaces = collections.stream()
                .filter(each -> !each.isView())
                .map(CollectionInfo::namespace)
                .toList();
        if (!namespaces.stream().map(this::matches).allMatch(Files::exists)) {
            var _ = state.read(reader -> save(
                    namespaces.stream()
                            .filter(each -> !Files.exists(matches(each)))
                            .toList(),
                    reader));
        }
    }

    private boolean save(List<String> namespaces, StateReader reader) {
        Deque<Stream<RawDocument>> cursors = new ArrayDeque<>();
        Iterator<String> unopened = namespaces.iterator();
        try {
            for (String namespace : namespaces) {
                while (unopened.hasNext() && cursors.size() < OPEN_CURSORS) {
                    cursors.add(reader.read(unopened.next(), scope.filter()));
                }
                meter.begin("Reading " + namespace, 0);
                try (Stream<RawDocument> documents = cursors.remove()) {
                    RecordFile.write(
                            matches(namespace),
                            file -> documents.forEach(document -> {
                                file.append(document.toByteArray());
                                meter.transfer(document.size());
                            }));
                }
            }
            return true;
        } finally {
            cursors.forEach(Stream::close);
        }
    }

    private Path matches(String namespace) {
        return directory.resolve(Io.nameOf(namespace) + ".matches");
    }

    /** Opens the saved documents of a collection. One that was not saved has none. */
    public SavedDocuments open(String namespace) {
        if (!Files.exists(matches(namespace))) {
            return SavedDocuments.NONE;
        }
        return new SavedDocuments.OnDisk(
                RecordFile.openSealed(matches(namespace)),
                RecordFile.openLog(directory.resolve(Io.nameOf(namespace) + ".lookups")),
                namespace,
                state);
    }
}
