package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.client.Digest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** The digests of the documents that a lookup found. It decides whether a change can be applied. */
@NullMarked
public final class StoredDocuments {
    public static final String WRITTEN_SINCE = "it was written again since";

    /** Where a change stands. */
    public enum Status {
        /** The expected document is stored. */
        PENDING,
        /** The wanted document is stored. */
        DONE,
        /** Something else has written the document. */
        CONFLICT
    }

    private record Stored(ByteBuffer shardKey, Digest digest) {}

    private final Identity identity;
    private final Map<ByteBuffer, List<Stored>> byId = new HashMap<>();

    /** Consumes and closes the stream. */
    public StoredDocuments(Identity identity, Stream<RawDocument> found) {
        this.identity = identity;
        try (found) {
            found.forEach(document -> byId.computeIfAbsent(identity.id(document), _ -> new ArrayList<>())
                    .add(stored(document)));
        }
    }

    static Digest digest(RawDocument document) {
        return Digest.of(new RawBsonDocument(document.array(), document.offset(), document.size()));
    }

    private Stored stored(RawDocument document) {
        return new Stored(identity.shardKey(document), digest(document));
    }

    public Status statusOf(Change change) {
        List<ByteBuffer> keys =
                change.documents().stream().map(identity::shardKey).toList();
        List<Stored> sameId = byId.getOrDefault(identity.id(change.documents().getFirst()), List.of());
        List<Stored> present =
                sameId.stream().filter(each -> keys.contains(each.shardKey())).toList();
        if (present.isEmpty() && !sameId.isEmpty() && !change.sharedId()) {
            return Status.CONFLICT; // The document has moved to another shard key, or was inserted there.
        }
        if (present.equals(change.expected().stream().map(this::stored).toList())) {
            return Status.PENDING;
        }
        return present.equals(change.wanted().stream().map(this::stored).toList()) ? Status.DONE : Status.CONFLICT;
    }
}
