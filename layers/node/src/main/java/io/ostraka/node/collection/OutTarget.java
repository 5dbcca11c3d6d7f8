package io.ostraka.node.collection;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.query.search.SearchIndexSpec;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Keeps {@code $out} from undoing a DDL operation that ran on its target after the pipeline started. */
@NullMarked
public final class OutTarget {
    private OutTarget() {}

    /** Throws CommandFailed unless the temporary collection still has the options and indexes of the target. */
    static void checkUnchanged(CollectionEntry temporary, CollectionEntry target) {
        if (!ListedOptions.areEquivalent(temporary.options(), target.options())
                || !haveSameSearchIndexes(temporary.options(), target.options())
                || !indexes(temporary).equals(indexes(target))) {
            throw changed(target.namespace());
        }
    }

    /** Compares the definitions in the options of two collections, whatever their versions. */
    public static boolean haveSameSearchIndexes(BsonDocument one, BsonDocument other) {
        return Stream.of(one, other)
                        .map(options -> SearchIndexSpec.allIn(options).stream()
                                .map(index -> Map.entry(index.name(), index.definition()))
                                .toList())
                        .distinct()
                        .count()
                == 1;
    }

    private static Set<BsonDocument> indexes(CollectionEntry collection) {
        return collection.indexes().stream()
                .map(IndexEntry::definition)
                .filter(index -> !index.isId())
                .map(index -> index.toDocument().toBson())
                .collect(Collectors.toSet());
    }

    public static CommandException changed(Namespace target) {
        return ErrorCode.COMMAND_FAILED.because(
                "$out cannot replace %s: its options or indexes changed during processing. Run the pipeline again.",
                target);
    }
}
