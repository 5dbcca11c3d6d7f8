package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;

/** Stores profiler entries in each database's {@code system.profile}. Routers have none. */
public interface ProfileStore {
    /** Turns profiling of a database on or off. */
    void profiling(String database, boolean on);

    void add(String database, RawDocument entry);
}
