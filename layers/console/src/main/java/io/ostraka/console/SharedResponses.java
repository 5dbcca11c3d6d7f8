package io.ostraka.console;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lets equal polls share a running or recent response, so that further console tabs cost the cluster nothing. Thread-safe. */
@NullMarked
final class SharedResponses {
    /** The {@code Cache-Control} header with which a request accepts a shared response. */
    static final String ACCEPTED = "max-age=3";

    /** Just below the console's pause between polls, so that a single tab never sees a response twice. */
    private static final long MAX_AGE_MILLIS = 2_900;

    private static final long MAX_CHARACTERS = 8 << 20;

    private record Recent(Response response, Deadline expiry) {}

    private final Clock clock;
    private final Map<String, CompletableFuture<Response>> running = new ConcurrentHashMap<>();

    /** Oldest first. Guarded by {@code this}, like {@link #characters}. */
    private final LinkedHashMap<String, Recent> recent = new LinkedHashMap<>();

    private long characters;

    SharedResponses(Clock clock) {
        this.clock = clock;
    }

    /** The key must identify both the user and the request. Errors reach the requests that are waiting, but are not kept. */
    Response get(String key, Supplier<Response> request) {
        CompletableFuture<Response> own = new CompletableFuture<>();
        CompletableFuture<Response> other = running.putIfAbsent(key, own);
        if (other != null) {
            try {
                return other.join();
            } catch (CompletionException failed) {
                throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
            }
        }
        try {
            Response response = find(key);
            if (response == null) {
                response = request.get();
                keep(key, response);
            }
            own.complete(response);
            return response;
        } catch (RuntimeException | Error e) {
            own.completeExceptionally(e);
            throw e;
        } finally {
            running.remove(key, own);
        }
    }

    private synchronized @Nullable Response find(String key) {
        evict();
        Recent found = recent.get(key);
        return found == null ? null : found.response();
    }

    private synchronized void keep(String key, Response response) {
        recent.put(key, new Recent(response, Deadline.in(clock, MAX_AGE_MILLIS)));
        characters += key.length() + response.body().length();
        evict();
    }

    private void evict() {
        while (!recent.isEmpty()
                && (characters > MAX_CHARACTERS
                        || recent.firstEntry().getValue().expiry().hasPassed())) {
            Map.Entry<String, Recent> oldest = recent.pollFirstEntry();
            characters -= oldest.getKey().length()
                    + oldest.getValue().response().body().length();
        }
    }
}
