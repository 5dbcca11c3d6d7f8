package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The physical changes of one proposal in their order, with their size and encoding. Not thread-safe. */
@NullMarked
final class ChangeBuffer {
    private final List<Change> changes = new ArrayList<>();

    /** What the log gets instead of the changes at these positions. */
    private final Map<Integer, Change.PatchRecord> patches = new HashMap<>();

    private final Map<Integer, Change.Count> counts = new LinkedHashMap<>();
    private long bytes;
    private ProposalCodec.@Nullable Draft draft;

    /** The number of leading changes that the draft holds. */
    private int drafted;

    /** Appends a change that takes about {@code size} bytes in the log, and returns its position. */
    int add(Change change, long size) {
        changes.add(change);
        bytes += size;
        return changes.size() - 1;
    }

    void addCatalogChange(CatalogChange change) {
        add(new Change.OfCatalog(change), 512);
    }

    /** Adds to a collection's counters. The sums follow all other changes. */
    void count(Change.Count count) {
        counts.merge(count.collection(), count, Change.Count::plus);
    }

    /** Logs the record at a position as its difference from {@code before}, if that is much smaller. */
    void patch(int position, RawDocument before) {
        Change.PatchRecord.of(before, (Change.PutRecord) changes.get(position))
                .ifPresent(patch -> patches.put(position, patch));
    }

    boolean hasPatches() {
        return !patches.isEmpty();
    }

    boolean isEmpty() {
        return changes.isEmpty() && counts.values().stream().allMatch(Change.Count::isZero);
    }

    /** The live list of changes, without the counters. */
    List<Change> changes() {
        return changes;
    }

    long bytes() {
        return bytes;
    }

    /** Returns all changes, with the counters last. */
    List<Change> build() {
        List<Change> all = new ArrayList<>(changes);
        counts.values().stream().filter(count -> !count.isZero()).forEach(all::add);
        return all;
    }

    /** Returns {@link #build} with patches in place of the documents that have one. */
    List<Change> logged() {
        List<Change> all = build();
        patches.forEach(all::set);
        return all;
    }

    void reserve(int encodedBytes) {
        Check.that(draft == null, "the size is given before anything is encoded");
        draft = new ProposalCodec.Draft(encodedBytes);
    }

    void encodeAhead() {
        if (draft == null) {
            draft = new ProposalCodec.Draft(changes);
        } else {
            draft.add(changes.subList(drafted, changes.size()));
        }
        drafted = changes.size();
    }

    /** Returns the encoded proposal, with an optional last change. */
    byte[] encode(long clockReading, Optional<Change> trailer) {
        List<Change> all = logged();
        trailer.ifPresent(all::add);
        ProposalCodec.Draft begun = draft;
        draft = null;
        return begun == null
                ? ProposalCodec.encode(new Proposal(clockReading, all))
                : begun.finish(clockReading, all.subList(drafted, all.size()));
    }
}
