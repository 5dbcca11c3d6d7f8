package io.ostraka.router.watch;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A stream's shards according to the catalog of one time.
 *
 * @param owners empty if the catalog lacks the database. A former replica set can still have it, and report its events.
 */
@NullMarked
record StreamTarget(long time, Optional<StreamShards.Owners> owners) {}
