package io.ostraka.command.session;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Ends sessions with their cursors, operations and transactions. Thread-safe. */
public final class SessionTerminator {
    private final Sessions sessions;
    private final CursorRegistry cursors;
    private final Operations operations;
    private final Consumer<RawDocument> also;

    /** Creates an instance that reports each ended session to {@code also}, even an unknown one. */
    public SessionTerminator(
            Sessions sessions, CursorRegistry cursors, Operations operations, Consumer<RawDocument> also) {
        this.sessions = sessions;
        this.cursors = cursors;
        this.operations = operations;
        this.also = also;
    }

    public Sessions sessions() {
        return sessions;
    }

    /** Ends a session and closes its cursors. Running operations finish. */
    public void end(RawDocument lsid) {
        boolean unused = sessions.end(lsid);
        cursors.killSession(lsid);
        also.accept(lsid);
    }

    /** Ends a session and kills its operations, except the calling one. */
    public void kill(RawDocument lsid, Operation asking) {
        for (Operation operation : operations.all()) {
            if (operation.id() != asking.id()
                    && operation.options().lsid().filter(lsid::equals).isPresent()) {
                operation.kill(INTERRUPTED.because("operation was interrupted: its session was killed"));
            }
        }
        end(lsid);
    }

    /** Kills the matching sessions that are registered or have running operations. */
    public void killIf(Predicate<RawDocument> condition, Operation asking) {
        Set<RawDocument> all = new LinkedHashSet<>(sessions.all());
        operations.all().forEach(operation -> operation.options().lsid().ifPresent(all::add));
        for (RawDocument lsid : all) {
            asking.checkAlive();
            if (condition.test(lsid)) {
                kill(lsid, asking);
            }
        }
    }

    /** Ends idle sessions. A session with a running operation is not idle. */
    public void expire() {
        Collection<RawDocument> expired = sessions.expire();
        if (expired.isEmpty()) {
            return;
        }
        Set<RawDocument> busy = operations.all().stream()
                .flatMap(operation -> operation.options().lsid().stream())
                .collect(Collectors.toSet());
        for (RawDocument lsid : expired) {
            if (busy.contains(lsid)) {
                sessions.used(lsid);
            } else {
                end(lsid);
            }
        }
    }
}
