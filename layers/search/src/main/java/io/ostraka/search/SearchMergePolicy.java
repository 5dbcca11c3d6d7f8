package io.ostraka.search;

import io.ostraka.core.memory.HeapShare;
import io.ostraka.query.search.Mappings;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.apache.lucene.index.FilterMergePolicy;
import org.apache.lucene.index.MergeTrigger;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.TieredMergePolicy;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Flushed segments have no graph, so indexing is fast and a search compares all their vectors. This policy merges a backlog of them
 * at once, which builds their graph only once, and leaves the other segments to Lucene's tiered policy.
 */
@NullMarked
final class SearchMergePolicy extends FilterMergePolicy {
    /** The most documents of a flushed segment. */
    static final int FLUSH_DOCUMENTS = 2000;

    private static final int MAX_SEGMENTS_AT_ONCE = 100;
    private static final long MAX_SEGMENT_BYTES = 5L << 30;

    /** A merge holds its graph in the heap. */
    private static final long GRAPH_BYTES = HeapShare.SEARCH_GRAPH_MERGE.bytes();

    private final long maxDocuments;
    private final BooleanSupplier building;
    private final LongSupplier spareBytes;
    private volatile Set<String> rewritten = Set.of();

    SearchMergePolicy(Mappings mappings, BooleanSupplier building, LongSupplier spareBytes) {
        super(new TieredMergePolicy()
                .setSegmentsPerTier(5)
                .setMaxMergedSegmentMB(mappings.vectors().values().stream()
                                .mapToLong(field -> maxVectors(field) * field.dimensions() * Float.BYTES)
                                .reduce(MAX_SEGMENT_BYTES, Math::min)
                        / 1e6));
        maxDocuments = mappings.vectors().values().stream()
                .mapToLong(SearchMergePolicy::maxVectors)
                .min()
                .orElse(Long.MAX_VALUE);
        this.building = building;
        this.spareBytes = spareBytes;
    }

    /** A node has up to twice {@code maxEdges} neighbors, each with a score, and about 128 bytes of overhead. */
    private static long maxVectors(Mappings.VectorField field) {
        return GRAPH_BYTES / (128 + 2L * field.maxEdges() * (Integer.BYTES + Float.BYTES));
    }

    /** Whether segments of these sizes hold enough documents without a graph to slow searches. */
    static boolean hasBacklog(IntStream sizes) {
        return sizes.filter(size -> size <= FLUSH_DOCUMENTS).sum() > 2 * FLUSH_DOCUMENTS;
    }

    /** Whether a build may flush more segments before the merges catch up. */
    static boolean hasRoom(IntStream sizes) {
        return sizes.filter(size -> size <= FLUSH_DOCUMENTS).count() < 3 * MAX_SEGMENTS_AT_ONCE;
    }

    /** Requests that each of these segments be merged by itself. */
    void rewrite(Set<String> segments) {
        rewritten = segments;
    }

    @Override
    public @Nullable MergeSpecification findMerges(MergeTrigger trigger, SegmentInfos segments, MergeContext context)
            throws IOException {
        MergeSpecification rewrites = fitting(
                segments.asList().stream()
                        .filter(segment -> rewritten.contains(segment.info.name)
                                && !context.getMergingSegments().contains(segment))
                        .map(segment -> new OneMerge(List.of(segment)))
                        .toList(),
                context);
        if (!rewrites.merges.isEmpty()) {
            return rewrites;
        }
        List<SegmentCommitInfo> flushed = segments.asList().stream()
                .filter(segment -> segment.info.maxDoc() <= FLUSH_DOCUMENTS
                        && !context.getMergingSegments().contains(segment))
                .toList();
        int atOnce = Math.clamp(maxDocuments / FLUSH_DOCUMENTS, 2, MAX_SEGMENTS_AT_ONCE);
        boolean backlog = hasBacklog(flushed.stream().mapToInt(segment -> segment.info.maxDoc()));
        boolean mergingBacklog =
                hasBacklog(context.getMergingSegments().stream().mapToInt(segment -> segment.info.maxDoc()));
        if (flushed.size() >= atOnce || (backlog && !mergingBacklog && !building.getAsBoolean())) {
            return fitting(List.of(new OneMerge(flushed.stream().limit(atOnce).toList())), context);
        }
        MergeSpecification tiered =
                backlog || building.getAsBoolean() ? null : in.findMerges(trigger, segments, context);
        return tiered == null ? null : fitting(tiered.merges, context);
    }

    /** Keeps the merges that fit above the disk reserve. Each writes up to twice its input. */
    private MergeSpecification fitting(List<OneMerge> merges, MergeContext context) throws IOException {
        MergeSpecification fitting = new MergeSpecification();
        long room = spareBytes.getAsLong() / 2 - sizeOf(context.getMergingSegments());
        for (OneMerge merge : merges) {
            long bytes = sizeOf(merge.segments);
            if (bytes < room) {
                fitting.add(merge);
                room -= bytes;
            }
        }
        return fitting;
    }

    private static long sizeOf(Collection<SegmentCommitInfo> segments) throws IOException {
        long bytes = 0;
        for (SegmentCommitInfo segment : segments) {
            bytes += segment.sizeInBytes();
        }
        return bytes;
    }
}
