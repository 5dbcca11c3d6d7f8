package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;

/** Tracks session use. */
@FunctionalInterface
public interface KnownSessions {
    /** Records a request in the session. */
    void used(RawDocument lsid);
}
