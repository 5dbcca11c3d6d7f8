package io.ostraka.acceptance.support;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.LoggerFactory;

/** Searches the log of this JVM's servers for markers, at the default level, until it is closed. */
public final class MarkedLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Level previousLevel = root.getLevel();
    private final List<String> markers;
    private final Queue<String> marked = new ConcurrentLinkedQueue<>();
    private final AtomicInteger entries = new AtomicInteger();

    public MarkedLog(List<String> markers) {
        this.markers = markers;
        start();
        root.addAppender(this);
        root.setLevel(Level.INFO);
    }

    @Override
    protected void append(ILoggingEvent event) {
        String text = event.getFormattedMessage()
                + event.getKeyValuePairs()
                + ThrowableProxyUtil.asString(event.getThrowableProxy());
        entries.incrementAndGet();
        if (markers.stream().anyMatch(text::contains)) {
            marked.add(text);
        }
    }

    public void assertUnmarked() {
        assertThat(entries).hasPositiveValue();
        assertThat(marked).isEmpty();
    }

    @Override
    public void close() {
        root.detachAppender(this);
        root.setLevel(previousLevel);
    }
}
