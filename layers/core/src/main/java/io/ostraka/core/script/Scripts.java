package io.ostraka.core.script;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.thread.RequestLocal;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives each request of a process its own sandbox, which is bound to the request's thread and opened on first use. A cursor therefore
 * holds no sandbox between its batches. Thread-safe.
 */
@NullMarked
public final class Scripts {
    /** For a process that runs no scripts. */
    public static final Scripts DISABLED = new Scripts(null);

    // MongoDB's codes without a script engine.
    private static final int WHERE_DISABLED = 6108304;
    private static final int EXPRESSION_DISABLED = 31264;

    private static final RequestLocal<Access> CURRENT = new RequestLocal<>();

    /** Creates the sandbox of a request, which must be cheap. */
    @FunctionalInterface
    public interface Sandboxes {
        /** A running script calls {@code check} periodically, and ends if it throws. */
        Sandbox open(Operation operation, Runnable check);
    }

    /** Returns the sandbox, or throws the reason why an operator may not use it. */
    private interface Access {
        Sandbox sandbox(String operator);

        /** Throws if an operator may not be parsed. */
        default void check(String operator) {
            var _ = sandbox(operator);
        }
    }

    private final @Nullable Sandboxes sandboxes;

    private Scripts(@Nullable Sandboxes sandboxes) {
        this.sandboxes = sandboxes;
    }

    public static Scripts enabled(Sandboxes sandboxes) {
        return new Scripts(sandboxes);
    }

    public boolean isEnabled() {
        return sandboxes != null;
    }

    /** Gives the current thread a sandbox for one attempt of a request. Its scripts end when the operation does, or when {@code check} throws. */
    public Scope open(Operation operation, Runnable check) {
        return new Scope(CURRENT.swap(new Request(operation, check)));
    }

    /** Closing it takes the sandbox from the thread. */
    public static final class Scope implements AutoCloseable {
        private final @Nullable Access enclosing;

        private Scope(@Nullable Access enclosing) {
            this.enclosing = enclosing;
        }

        @Override
        public void close() {
            var _ = CURRENT.swap(enclosing);
        }
    }

    /** Runs work that fails if it parses or runs a script. {@code place} completes "cannot be used inside". */
    public static <T> T forbid(String place, Supplier<T> work) {
        return forbid(place, ErrorCode.QUERY_FEATURE_NOT_ALLOWED.number(), work);
    }

    /** Like {@link #forbid(String, Supplier)}, where MongoDB has another error code. */
    public static <T> T forbid(String place, int code, Supplier<T> work) {
        Access forbidden = operator -> {
            throw ErrorCode.location(code, "%s cannot be used inside %s.", operator, place);
        };
        return CURRENT.with(forbidden, work);
    }

    /** Parses a definition that is stored and not run. Its scripts may be disabled. */
    public static <T> T parseForStorage(Supplier<T> parse) {
        return CURRENT.get() instanceof Request request ? CURRENT.with(new Storage(request), parse) : parse.get();
    }

    /** Rejects an operator if the running request may not use scripts. Tools and background work may parse it. */
    public static void checkEnabled(String operator) {
        Access access = CURRENT.get();
        if (access != null) {
            access.check(operator);
        }
    }

    /** Returns the sandbox of the running request. */
    public static Sandbox sandbox() {
        Access access = CURRENT.get();
        if (access == null) {
            throw ErrorCode.QUERY_FEATURE_NOT_ALLOWED.because("JavaScript is not allowed in this context");
        }
        return access.sandbox("A script");
    }

    private record Storage(Request request) implements Access {
        @Override
        public Sandbox sandbox(String operator) {
            return request.sandbox(operator);
        }

        @Override
        public void check(String operator) {
            // The process that runs the script checks.
        }
    }

    private final class Request implements Access {
        private final Operation operation;
        private final Runnable check;
        private @Nullable Sandbox sandbox;

        Request(Operation operation, Runnable check) {
            this.operation = operation;
            this.check = check;
        }

        @Override
        public Sandbox sandbox(String operator) {
            if (sandbox != null) {
                return sandbox;
            }
            if (sandboxes == null || operation.client().header().forbidsScripts()) {
                throw ErrorCode.location(
                        operator.equals("$where") ? WHERE_DISABLED : EXPRESSION_DISABLED,
                        "%s uses server-side JavaScript, which --noscripting, security.javascriptEnabled or the file ostraka.noscripting in a data directory has disabled.",
                        operator);
            }
            sandbox = sandboxes.open(operation, check);
            return sandbox;
        }
    }
}
