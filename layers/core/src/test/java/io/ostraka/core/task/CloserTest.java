package io.ostraka.core.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CloserTest {
    private final List<String> closed = new ArrayList<>();

    private Runnable failing(String name) {
        return () -> {
            closed.add(name);
            throw new IllegalStateException(name);
        };
    }

    @Test
    void runsEveryStepAndThrowsTheFirstError() {
        assertThatThrownBy(() -> Closer.runAll(failing("a"), failing("b"), () -> closed.add("c")))
                .hasMessage("a")
                .hasSuppressedException(new IllegalStateException("b"));
        assertThat(closed).containsExactly("a", "b", "c");
    }

    @Test
    void closesInReverseOrderUnlessKeptOpen() {
        try (Closer closer = new Closer()) {
            closer.add(() -> closed.add("kept"));
            closer.keepOpen();
            closer.add(() -> closed.add("first"));
            closer.add(() -> closed.add("second"));
        }
        assertThat(closed).containsExactly("second", "first");
    }
}
