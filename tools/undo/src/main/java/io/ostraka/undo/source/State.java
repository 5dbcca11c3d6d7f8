package io.ostraka.undo.source;

import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The state of one time, wherever it can be read. */
@NullMarked
public interface State {
    /** Runs idempotent work, which is repeated after a transient error and with another source. Throws {@link UnavailableException}. */
    <T> T read(Function<StateReader, T> work);
}
