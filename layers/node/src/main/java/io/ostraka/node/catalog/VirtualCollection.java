package io.ostraka.node.catalog;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A collection whose documents the member generates, such as the oplog. It is in no catalog.
 *
 * @param ident the key of its statistics, which no stored collection has
 */
@NullMarked
public record VirtualCollection(int ident, Namespace namespace, BsonDocument options) implements ReadableCollection {
    @Override
    public UUID uuid() {
        return UUID.nameUUIDFromBytes(namespace.toString().getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public List<IndexEntry> indexes() {
        return List.of();
    }

    @Override
    public Optional<Ownership> ownership() {
        return Optional.empty();
    }
}
