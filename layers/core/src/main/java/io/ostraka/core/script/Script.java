package io.ostraka.core.script;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A JavaScript function, or the body of one.
 *
 * @param scope the global variables that {@code mapReduce} defines
 */
@NullMarked
public record Script(String source, RawDocument scope) {
    public Script(String source) {
        this(source, RawDocument.EMPTY);
    }

    /** Returns the text of a string or of code without a scope. */
    public static Optional<String> sourceOf(BsonValue value) {
        return switch (value.getBsonType()) {
            case STRING -> Optional.of(value.asString().getValue());
            case JAVASCRIPT -> Optional.of(value.asJavaScript().getCode());
            default -> Optional.empty();
        };
    }

    /** Omits the scope, which can be large, because each call looks its script up. */
    @Override
    public int hashCode() {
        return source.hashCode();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Script script && source.equals(script.source) && scope.equals(script.scope);
    }
}
