package io.ostraka.core.placement;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import java.util.Optional;

/**
 * The documents a statement of many documents is held to, where some shards have done their part already: so that each
 * document is reached once, however its owner changes meanwhile.
 *
 * @param ranges of the collection's shard key; empty for all
 * @param former ranges of a key the collection had when the statement began; empty for all
 */
public record WriteScope(Optional<KeyRanges> ranges, Optional<Former> former) {
    /** Ranges of a key that is the shard key no more. */
    public record Former(ShardKey key, KeyRanges ranges) {
        boolean contains(RawDocument document) {
            try {
                return ranges.contains(key.keyOf(document));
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
}
