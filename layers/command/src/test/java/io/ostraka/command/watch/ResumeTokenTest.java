package io.ostraka.command.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResumeTokenTest {
    private static final long TIME = 7L << 32 | 1;

    private static ResumeToken event(long time, String shard, int row) {
        return new ResumeToken(time, 0, shard, row, ResumeToken.Kind.EVENT, 0);
    }

    private static final List<ResumeToken> IN_ORDER = List.of(
            ResumeToken.highWater(TIME - 1),
            event(TIME, "", 0),
            event(TIME, "", 0).fragment(1),
            event(TIME, "", 0).fragment(300),
            event(TIME, "", 1),
            event(TIME, "shard1", 0),
            event(TIME, "shard1", 7),
            new ResumeToken(TIME, 0, "shard1", 7, ResumeToken.Kind.INVALIDATE, 0),
            event(TIME, "shard1", 8),
            event(TIME, "shard10", 0),
            event(TIME, "shard2", 0),
            event(TIME, "ü", 0),
            ResumeToken.highWater(TIME),
            event(TIME + 1, "", 0),
            event(Long.MIN_VALUE, "a", 0)); // after 2038, when seconds need their highest bit

    @Test
    void textsReadBackAndSortAsPlacesDo() {
        String before = "";
        for (ResumeToken token : IN_ORDER) {
            String text = token.toRaw().find("_data").string();
            assertThat(ResumeToken.of(token.toRaw())).isEqualTo(token);
            assertThat(text).isGreaterThan(before);
            before = text;
        }
        for (int i = 1; i < IN_ORDER.size(); i++) {
            assertThat(IN_ORDER.get(i)).isGreaterThan(IN_ORDER.get(i - 1));
        }
    }

    @Test
    void thePlaceBeforeAnEventIsAfterTheOneBefore() {
        assertThat(event(TIME, "shard1", 8).before())
                .isGreaterThan(event(TIME, "shard1", 7))
                .isLessThan(event(TIME, "shard1", 8));
        assertThat(event(TIME, "shard1", 0).before()).isEqualTo(ResumeToken.highWater(TIME - 1));
    }

    @Test
    void whatWasNotMadeHereIsRefused() {
        String good = event(TIME, "shard1", 8).toRaw().find("_data").string();
        for (String text : List.of(
                "", "xy", "82", good.substring(2), good + "00", good.substring(0, good.length() - 2), "83" + good)) {
            RawDocument token = new RawBuilder().put("_data", text).build();
            assertThatThrownBy(() -> ResumeToken.of(token))
                    .as(text)
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_RESUME_TOKEN));
        }
    }
}
