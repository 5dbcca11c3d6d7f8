package io.ostraka.sharding.config.resharding;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalOption;
import org.jspecify.annotations.NullMarked;

/** Keeps a collection's unique indexes enforced under another shard key. */
@NullMarked
public interface UniqueIndexes {
    /** Returns whether a unique index must become global before the collection can have this key. */
    boolean needConversion(CollectionRow collection, ShardKey key, Operation operation);

    /** Makes those indexes global and stores the setting. Returns the collection, which may have a new generation. */
    CollectionRow convert(CollectionRow collection, ShardKey key, GlobalOption setting, Operation operation);
}
