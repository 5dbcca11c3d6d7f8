package io.ostraka.wire.client;

import io.ostraka.core.bson.RawDocument;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** A command that was sent without waiting, so that one thread can have several in flight. One thread at a time. */
@NullMarked
public final class StartedCommand implements AutoCloseable {
    private final String address;
    private final ExclusiveRequest request;
    private final Supplier<RawDocument> finisher;

    StartedCommand(String address, ExclusiveRequest request, Supplier<RawDocument> finisher) {
        this.address = address;
        this.request = request;
        this.finisher = finisher;
    }

    public String address() {
        return address;
    }

    /** Returns whether a successful reply arrives within a timeout, which is rounded up to a millisecond. */
    public boolean succeedsWithin(long nanos) {
        return request.succeedsWithin(nanos);
    }

    /** Waits for the reply, and returns or fails like {@link ClusterClient#run}. Single-use. */
    public RawDocument finish() {
        return finisher.get();
    }

    /** Cancels the command unless {@link #finish} was called. */
    @Override
    public void close() {
        request.abandon();
    }
}
