package io.ostraka.sharding.reshard;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import org.jspecify.annotations.NullMarked;

/** Extrapolates the time that the steps of a resharding still need. Single use. */
@NullMarked
final class RemainingTime {
    /** A step, with its usual time per byte relative to the others. That applies until the step has shown its own speed. */
    enum Step {
        FETCH(1),
        WRITE_SORTED(1.5),
        FETCH_AND_WRITE(3),
        VERIFY(0.25);

        private final double cost;

        Step(double cost) {
            this.cost = cost;
        }
    }

    private record Part(Step step, long done, double seconds, long left) {}

    private final List<Part> parts = new ArrayList<>();

    /** Adds a step that has processed {@code done} bytes in some seconds. */
    RemainingTime add(Step step, long done, double seconds, long bytesLeft) {
        parts.add(new Part(step, done, seconds, Math.max(0, bytesLeft)));
        return this;
    }

    /** Returns nothing if work is left and no step has made progress. */
    OptionalDouble seconds() {
        double work = parts.stream()
                .mapToDouble(part -> part.step.cost * (double) part.done)
                .sum();
        double elapsed = parts.stream().mapToDouble(Part::seconds).sum();
        double seconds = 0;
        for (Part part : parts) {
            if (part.left > 0 && work == 0) {
                return OptionalDouble.empty();
            } else if (part.left > 0) {
                seconds += (double) part.left
                        * (part.done > 0 ? part.seconds / (double) part.done : part.step.cost * elapsed / work);
            }
        }
        return OptionalDouble.of(seconds);
    }
}
