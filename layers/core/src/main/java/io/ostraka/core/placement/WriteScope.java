package io.ostraka.core.placement;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.KeyString;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;

/**
 * The documents a statement of many documents is held to, where some shards have done their part already: so that each
 * document is reached once, however its owner changes meanwhile.
 *
 * @param ranges of the collection's shard key; empty for all
 * @param former ranges of a key the collection had when the statement began; empty for all
 */
public record WriteScope(Optional<KeyRanges> ranges, Optional<Former> former) {
    /** Ranges of a key that is the shard key no more. If {@code withId}, the encoded {@code _id} follows each key. */
    public record Former(ShardKey key, KeyRanges ranges, boolean withId) {
        public Former(ShardKey key, KeyRanges ranges) {
            this(key, ranges, false);
        }

        boolean contains(RawDocument document) {
            try {
                return ranges.contains(withId ? identity(key, document) : key.keyOfStored(document));
            } catch (CommandException changed) {
                return false; // it holds what no shard key may hold: it has been written since
            }
        }
    }

    /** @param shardKey of the document, in a collection that has one */
    public boolean contains(Optional<byte[]> shardKey, RawDocument document) {
        return ranges.map(held -> shardKey.filter(held::contains).isPresent()).orElse(true)
                && former.map(held -> held.contains(document)).orElse(true);
    }

    /** Returns the scope of exactly these documents, which need only their {@code _id} and shard key fields. */
    public static WriteScope ofDocuments(ShardKey key, List<RawDocument> documents) {
        KeyRanges points = KeyRanges.of(documents.stream()
                .map(document -> identity(key, document))
                .map(point -> new KeyRange(point, Arrays.copyOf(point, point.length + 1)))
                .toList());
        return new WriteScope(Optional.empty(), Optional.of(new Former(key, points, true)));
    }

    private static byte[] identity(ShardKey key, RawDocument document) {
        return KeyString.of(new BsonBinary(key.keyOfStored(document)), document.get("_id"))
                .bytes();
    }
}
