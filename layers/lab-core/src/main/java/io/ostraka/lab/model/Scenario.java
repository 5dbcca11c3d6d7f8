package io.ostraka.lab.model;

import io.ostraka.core.path.FieldPath;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The cluster to plan for.
 *
 * @param currentShards the size of the cluster that recorded the workload, or {@code shards} if that is unknown
 * @param bytes the projected size of the collection
 * @param tenant the field that identifies a user or customer
 */
@NullMarked
public record Scenario(
        int shards, int currentShards, long bytes, long chunkBytes, Optional<FieldPath> tenant, Product target) {}
