package io.ostraka.sharding.state;

import io.ostraka.core.error.ErrorCode;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads and checks the {@code state} field of a state document. */
@NullMarked
final class StoredState {
    static final String FIELD = "state";

    private StoredState() {}

    static <S extends Enum<S>> S read(Class<S> type, BsonDocument document) {
        return Enum.valueOf(type, document.getString(FIELD).getValue());
    }

    /** Returns {@code next}, or throws InternalError. Storing the current state again is allowed, because steps are retried. */
    static <S extends Enum<S>> S transition(S current, S next, Set<S> successors) {
        if (!current.equals(next) && !successors.contains(next)) {
            throw ErrorCode.INTERNAL_ERROR.because(
                    "Invalid %s transition from %s to %s",
                    next.getDeclaringClass().getSimpleName(), current, next);
        }
        return next;
    }
}
