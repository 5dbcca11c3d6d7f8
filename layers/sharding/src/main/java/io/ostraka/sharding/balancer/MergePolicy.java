package io.ostraka.sharding.balancer;

import java.util.ArrayList;
import java.util.List;

/**
 * Decides which neighbours are merged: as many as hold less than half of the chunk size together. So no merge makes a chunk that is
 * split again, and both come to rest.
 */
public final class MergePolicy {
    private MergePolicy() {}

    /**
     * Cuts a row of neighbours into those to be merged.
     *
     * @param bytes of each neighbour, in their order
     * @param chunkBytes the chunk size in force
     * @return the first and the last place of each merge, both included; a chunk alone is none
     */
    public static List<int[]> merges(List<Long> bytes, long chunkBytes) {
        List<int[]> merges = new ArrayList<>();
        int first = 0;
        long together = 0;
        for (int i = 0; i <= bytes.size(); i++) {
            boolean joins = i < bytes.size() && together + bytes.get(i) < chunkBytes / 2;
            if (joins) {
                together += bytes.get(i);
                continue;
            }
            if (i - first > 1) {
                merges.add(new int[] {first, i - 1});
            }
            // One that was too much for the others begins the next row, unless it is too much alone.
            boolean begins = i < bytes.size() && bytes.get(i) < chunkBytes / 2;
            first = begins ? i : i + 1;
            together = begins ? bytes.get(i) : 0;
        }
        return merges;
    }
}
