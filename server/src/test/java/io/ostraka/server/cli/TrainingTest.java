package io.ostraka.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TrainingTest {

    /** A request that fails would train the error path instead of its own. */
    @Test
    @Tag("long")
    void everyRequestSucceeds() {
        int rounds = 150;
        assertThat(Training.train(new Console(), () -> round -> round <= rounds))
                .isEmpty();
    }
}
