package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ForkedTaskTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 10_000})
    void joiningAndClosingThrowsTheOriginalFailure(int writes) {
        Error failure = new OutOfMemoryError("test");
        Runnable work = () -> {
            throw failure;
        };
        assertThatThrownBy(() -> {
                    try (ForkedTask task = new ForkedTask(writes, work)) {
                        task.join();
                    }
                })
                .isSameAs(failure);
    }
}
