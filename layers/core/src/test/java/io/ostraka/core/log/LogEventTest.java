package io.ostraka.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.bson.BsonBoolean;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

class LogEventTest {
    @Test
    void bsonScalarsAppearInTheMessageAsPlainValues() {
        Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
        LogEvent.log(
                new EventRecordingLogger(new SubstituteLogger("test", events, false), events).atInfo(),
                1,
                "Set {name} to {flag}, {small}, {large} and {fraction}",
                new BsonString("limit"),
                BsonBoolean.TRUE,
                new BsonInt32(-3),
                new BsonInt64(1L << 40),
                new BsonDouble(0.5),
                new IllegalStateException("cause"));
        SubstituteLoggingEvent event = events.remove();
        assertThat(MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()))
                .endsWith("Set limit to true, -3, 1099511627776 and 0.5");
        assertThat(event.getThrowable()).hasMessage("cause");
    }
}
