package io.ostraka.acceptance.combination;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/** The change streams of one collection. The model checks an unfiltered stream, whose events check the filtered ones. */
@NullMarked
final class StreamReaders {
    /** The filtered streams that stay open from one step to the next. */
    private static final int OPEN_STREAMS = 3;

    private final Cluster cluster;
    private final int removals;
    private final EventHistory history = new EventHistory();
    private final ChangeStreamReplica replica;
    private final List<FilteredStream> filtered = new ArrayList<>();

    StreamReaders(Turn turn) {
        cluster = turn.cluster();
        removals = cluster.transcript().removals();
        replica = new ChangeStreamReplica(turn, history);
    }

    boolean follows(Model model) {
        return replica.follows(model);
    }

    /** Returns false if a shard's removal has ended the history of the unfiltered stream. */
    boolean check(Turn turn) {
        if (!hasHistory(replica::catchUp)) {
            disconnect();
            return false;
        }
        Random random = turn.random();
        if (random.nextInt(3) == 0) {
            replica.disconnect();
        }
        if (filtered.size() < OPEN_STREAMS || random.nextBoolean()) {
            filtered.add(new FilteredStream(turn, history));
        }
        for (FilteredStream stream : List.copyOf(filtered)) {
            if (!hasHistory(() -> read(stream, random)) || stream.looksUp()) {
                close(stream);
            }
        }
        if (filtered.size() > OPEN_STREAMS) {
            close(turn.pick(filtered));
        }
        history.trim(filtered.stream()
                .map(FilteredStream::compared)
                .min(Comparator.naturalOrder())
                .orElse(history.end()));
        return true;
    }

    /** Reads a stream in most steps. Otherwise it falls behind with its cursor open. */
    private void read(FilteredStream stream, Random random) {
        if (stream.looksUp() || random.nextInt(5) > 0) {
            stream.catchUp();
            // A quiet stream's token can lag by seconds, which only simulated time makes cheap.
            if (cluster.deployment().isSimulated() && random.nextInt(10) == 0) {
                stream.awaitProgress();
            }
        }
        if (random.nextInt(6) == 0) {
            stream.disconnect();
        }
    }

    private void close(FilteredStream stream) {
        stream.disconnect();
        filtered.remove(stream);
    }

    /** Checks that all streams end alike, after the collection was dropped, renamed or replaced. */
    void finish() {
        if (hasHistory(replica::readToEnd)) {
            filtered.forEach(stream -> hasHistory(stream::catchUp));
        }
        disconnect();
    }

    private void disconnect() {
        replica.disconnect();
        filtered.forEach(FilteredStream::disconnect);
    }

    /** Runs a read, and returns false if it failed because a removed shard's history is lost. */
    private boolean hasHistory(Runnable read) {
        try {
            read.run();
            return true;
        } catch (CommandException error) {
            if (error.code() == ErrorCode.CHANGE_STREAM_HISTORY_LOST
                    && removals < cluster.transcript().removals()) {
                return false;
            }
            throw error;
        }
    }
}
