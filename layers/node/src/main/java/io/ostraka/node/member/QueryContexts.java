package io.ostraka.node.member;

import io.ostraka.query.run.RunContext;
import org.jspecify.annotations.NullMarked;

/** Creates the environment of a query: the time, limits and spill space of its member. */
@NullMarked
@FunctionalInterface
public interface QueryContexts {
    RunContext create(RunContext.Interruption interruption);
}
