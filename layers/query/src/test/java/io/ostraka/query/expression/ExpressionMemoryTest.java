package io.ostraka.query.expression;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.ostraka.query.TestRun;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.run.DocumentStream;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Expressions keep no memory that their results are not charged for. */
@NullMarked
class ExpressionMemoryTest {
    private static WeakReference<BsonValue> callWithOptions(Function.Body body) {
        BsonValue options = new BsonString("i".repeat(100_000));
        BsonValue[] arguments = {new BsonString("a"), new BsonString("A"), options};
        assertThat(body.apply(arguments, TestRun.CONTEXT).isNull()).isFalse();
        return new WeakReference<>(options);
    }

    @Test
    void aRegexFunctionDoesNotKeepItsArgumentsAlive() {
        Function.Body body = RegexFunctions.ALL.getFirst().body().prepare();
        WeakReference<BsonValue> options = callWithOptions(body);

        System.gc();

        assertThat(options.refersTo(null)).isTrue();
        var _ = callWithOptions(body); // Keeps the body reachable until here.
    }

    @Test
    void anObjectTakesNoRoomForItsMissingFields() {
        int objects = 500;
        int fields = 1_000;
        String missing = IntStream.range(0, fields)
                .mapToObj(i -> "f" + i + ": '$$REMOVE'")
                .collect(Collectors.joining(","));
        Pipeline pipeline = Pipeline.parse(TestRun.docs(
                "[{$set: {x: {$map: {input: {$range: [0, '$n']}, in: {a: '$$this', " + missing + "}}}}}]"));
        DocumentStream results =
                pipeline.open(DocumentStream.of(TestRun.docs("[{n: " + objects + "}]")), TestRun.CONTEXT);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThat(results.toList()).hasSize(1);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4L * objects * fields);
    }
}
