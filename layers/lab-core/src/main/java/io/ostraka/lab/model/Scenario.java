package io.ostraka.lab.model;

import io.ostraka.core.path.FieldPath;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The cluster to plan for.
 *
 * @param bytes the projected size of the collection
 * @param tenant the field that identifies a user or customer
 */
@NullMarked
public record Scenario(int shards, long bytes, long chunkBytes, Optional<FieldPath> tenant, Product target) {}
