package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.Incoming;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Measures the {@link Cost} of operations in a world, and separates it from periodic background work. */
@NullMarked
final class CostMeter {
    private static final int ATTEMPTS = 3;

    private final World world;
    private final LossyNetwork network;
    private final Map<String, Long> requests = new TreeMap<>();
    private Consumer<String> listener = _ -> {};

    CostMeter(World world, LossyNetwork network) {
        this.world = world;
        this.network = network;
        network.observe(frame -> {
            String command = bodyOf(frame).getFirstKey();
            listener.accept(command);
            requests.merge(command, 1L, Long::sum);
        });
    }

    static BsonDocument bodyOf(byte[] frame) {
        try {
            return ((Incoming.Msg) FrameDecoder.decode(frame)).message().body().toBson();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Cost total() {
        return new Cost(requests, network.bytesSent(), world.loggedEntries(), world.loggedBytes());
    }

    /** Returns the cost of everything that happens while the work runs. */
    Cost of(Runnable work) {
        Cost before = total();
        work.run();
        return total().minus(before);
    }

    /** Returns the lowest of several measurements of a short operation, because a periodic task can run during one. */
    Cost lowest(Supplier<Cost> measurement) {
        return Stream.generate(measurement)
                .limit(ATTEMPTS)
                .min(Comparator.comparingLong((Cost cost) -> cost.messages() + cost.entries())
                        .thenComparingLong(cost -> cost.messageBytes() + cost.logBytes()))
                .orElseThrow();
    }

    /** Returns the cost from the first request of one command to the last request of another. */
    Cost between(String first, String last, Runnable work) {
        List<Cost> starts = new ArrayList<>();
        List<Cost> ends = new ArrayList<>();
        listener = command -> {
            if (command.endsWith(first)) {
                starts.add(total());
            } else if (command.endsWith(last)) {
                ends.add(total());
            }
        };
        work.run();
        listener = _ -> {};
        return ends.getLast().minus(starts.getFirst());
    }
}
