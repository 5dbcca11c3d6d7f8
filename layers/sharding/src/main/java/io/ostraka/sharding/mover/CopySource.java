package io.ostraka.sharding.mover;

import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnits;
import org.jspecify.annotations.NullMarked;

/** The data from which a {@link CopyFeed} reads documents, oplog entries and session records. */
@NullMarked
public record CopySource(Snapshots snapshots, SessionWriter sessions, WriteUnits units) {}
