package io.ostraka.command.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class SessionEndsTest {
    private final ManualClock clock = new ManualClock();
    private final List<RawDocument> ended = new ArrayList<>();
    private final Sessions sessions = new Sessions(3, clock, Duration.ofMinutes(2));
    private final SessionTerminator ends = new SessionTerminator(
            sessions,
            new CursorRegistry(CursorRegistry.Limits.DEFAULT, clock, new Ids(clock, new Random(1))),
            new Operations(),
            ended::add);

    private static RawDocument session(int number) {
        return RawDocument.of(new BsonDocument("id", new BsonBinary(new byte[] {(byte) number})));
    }

    private void pass(Duration time) {
        clock.advance(time);
    }

    @Test
    void whatIsUnusedForTheTimeoutEnds() {
        sessions.used(session(1));
        sessions.used(session(2));
        pass(Duration.ofMinutes(1));
        sessions.used(session(1));
        pass(Duration.ofMinutes(1));
        ends.expire();
        assertThat(ended).isEmpty();
        pass(Duration.ofSeconds(1));
        ends.expire();
        assertThat(ended).containsExactly(session(2));
        assertThat(sessions.all()).containsExactly(session(1));
    }

    @Test
    void theOnesUsedLongestAgoAreForgottenFirst() {
        for (int i = 0; i < 5; i++) {
            sessions.used(session(i));
        }
        sessions.used(session(2));
        sessions.used(session(7));
        assertThat(sessions.all()).containsExactlyInAnyOrder(session(4), session(2), session(7));
        assertThat(sessions.shown().getFirst().find("_id").document().get("uid"))
                .isNotNull();
    }
}
