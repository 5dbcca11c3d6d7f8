package io.ostraka.router.watch;

import static java.util.Objects.requireNonNull;

import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Joins the fragments in which a shard sends an event that exceeds one reply. They arrive consecutively. Not thread-safe. */
@NullMarked
final class EventAssembler {

    /** The stage that makes a shard send fragments. */
    static final RawDocument SPLIT_STAGE = new RawBuilder()
            .put("$changeStreamSplitLargeEvent", RawDocument.EMPTY)
            .build();

    private final List<RawDocument> fragments = new ArrayList<>();

    /** Takes an event or a fragment, and returns the event once it is complete. */
    Optional<RawDocument> add(RawDocument part) {
        RawCursor split = part.find("splitEvent");
        if (split == null) {
            return Optional.of(part);
        }
        fragments.add(part);
        if (fragments.size() < split.document().toBson().getInt32("of").getValue()) {
            return Optional.empty();
        }
        RawBuilder event = new RawBuilder(bufferedBytes());
        event.put(
                "_id",
                ResumeToken.of(requireNonNull(part.find("_id")).document())
                        .whole()
                        .toRaw());
        for (RawDocument fragment : fragments) {
            for (RawCursor field = fragment.cursor(); field.next(); ) {
                if (!field.nameEquals("_id") && !field.nameEquals("splitEvent")) {
                    event.element(field);
                }
            }
        }
        fragments.clear();
        return Optional.of(event.build());
    }

    boolean isIncomplete() {
        return !fragments.isEmpty();
    }

    int bufferedBytes() {
        return fragments.stream().mapToInt(RawDocument::size).sum();
    }
}
