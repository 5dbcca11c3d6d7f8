package io.ostraka.sharding.mover;

import io.ostraka.core.time.Clock;
import java.util.Locale;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** How far a move is on its donor, and how long each step has taken. Safe for many threads. */
final class MoveSteps {
    /** In their order; a move may go back from the fourth to the third. */
    enum Step {
        PREPARE,
        CLONE,
        FOLLOW,
        BLOCK,
        COMMIT,
        CLEAN
    }

    private final Clock clock;
    private final long began;
    private final long[] nanos = new long[Step.values().length];
    private Step step = Step.PREPARE;
    private long since;
    private long documents;
    private long bytes;

    MoveSteps(Clock clock) {
        this.clock = clock;
        began = clock.nanos();
        since = began;
    }

    /** Another step begins. */
    synchronized void at(Step next) {
        long now = clock.nanos();
        nanos[step.ordinal()] += now - since;
        since = now;
        step = next;
    }

    /** All pages have been asked for: from now on it is rows. */
    synchronized void cloned() {
        if (step == Step.CLONE) {
            at(Step.FOLLOW);
        }
    }

    /** The recipient was given so much. */
    synchronized void gave(long moreDocuments, long moreBytes) {
        documents += moreDocuments;
        bytes += moreBytes;
    }

    /** How long a step has taken up to now. */
    synchronized long millis(Step of) {
        long running = of == step ? clock.nanos() - since : 0;
        return (nanos[of.ordinal()] + running) / 1_000_000;
    }

    /** For the changelog: {@code {"step 1 of 6": ms, ...}}. */
    BsonDocument toBson() {
        BsonDocument all = new BsonDocument();
        for (Step each : Step.values()) {
            all.append(name(each), new BsonInt64(millis(each)));
        }
        return all;
    }

    private static String name(Step step) {
        return "step " + (step.ordinal() + 1) + " of " + Step.values().length;
    }

    /**
     * For {@code $currentOp}: {@code {secs_running, msg, documentsCopied, bytesCopied, approxBytesToCopy,
     * remainingOperationTimeEstimatedSecs}}.
     *
     * @param expected bytes of the range, about
     */
    synchronized BsonDocument progress(long expected) {
        double seconds = (clock.nanos() - began) / 1e9;
        long left = step.compareTo(Step.CLONE) > 0 ? 0 : Math.max(0, expected - bytes);
        long remaining = CopyEstimate.secondsLeft(bytes, left, millis(Step.CLONE) / 1e3);
        return new BsonDocument("secs_running", new BsonInt64((long) seconds))
                .append("msg", new BsonString(name(step) + ": " + step.name().toLowerCase(Locale.ROOT)))
                .append("documentsCopied", new BsonInt64(documents))
                .append("bytesCopied", new BsonInt64(bytes))
                .append("approxBytesToCopy", new BsonInt64(Math.max(bytes, expected)))
                .append("remainingOperationTimeEstimatedSecs", new BsonInt64(remaining));
    }

    synchronized long documents() {
        return documents;
    }

    synchronized long bytes() {
        return bytes;
    }
}
