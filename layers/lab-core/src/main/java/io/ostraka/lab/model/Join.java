package io.ostraka.lab.model;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A stage that reads another collection by equality.
 *
 * @param localField the field of {@code source} that supplies the value; empty unless shards can run the join
 */
@NullMarked
public record Join(String source, Optional<String> localField, List<String> foreignFields) {}
