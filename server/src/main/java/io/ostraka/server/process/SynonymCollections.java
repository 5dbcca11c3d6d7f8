package io.ostraka.server.process;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.CollectionReader;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the synonym collections of a member's search indexes. On a shard, they can be anywhere in the cluster. Thread-safe. */
@NullMarked
final class SynonymCollections implements AutoCloseable {
    private final Member member;
    private final Supplier<Optional<String>> configServers;
    private final Function<String, ClusterServices> connect;
    private @Nullable ClusterServices services;
    private String connectedTo = "";

    /** {@code configServers} is empty unless the member is a shard. */
    SynonymCollections(
            Member member, Supplier<Optional<String>> configServers, Function<String, ClusterServices> connect) {
        this.member = member;
        this.configServers = configServers;
        this.connect = connect;
    }

    /** The caller closes the stream. */
    DocumentStream open(Namespace namespace, Deadline deadline) {
        return configServers
                .get()
                .map(config -> CollectionReader.open(
                        services(config), namespace, Operation.ofProcess("find", namespace.database(), deadline)))
                .orElseGet(() -> openLocal(namespace));
    }

    private synchronized ClusterServices services(String config) {
        if (services == null || !connectedTo.equals(config)) {
            close();
            services = connect.apply(config);
            connectedTo = config;
        }
        return services;
    }

    private DocumentStream openLocal(Namespace namespace) {
        Snapshot snapshot = member.snapshots().open();
        Optional<RecordCursor> records;
        try {
            Optional<CollectionEntry> collection = snapshot.find(namespace);
            collection.ifPresent(CollectionEntry::checkIsCollection);
            records = collection.map(entry -> snapshot.stored(entry).scan());
        } catch (RuntimeException e) {
            snapshot.close();
            throw e;
        }
        return new DocumentStream() {
            @Override
            public @Nullable RawDocument next() {
                return records.filter(RecordCursor::next)
                        .map(RecordCursor::document)
                        .orElse(null);
            }

            @Override
            public void close() {
                records.ifPresent(RecordCursor::close);
                snapshot.close();
            }
        };
    }

    @Override
    public synchronized void close() {
        if (services != null) {
            services.threads().close();
        }
    }
}
