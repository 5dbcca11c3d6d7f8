package io.ostraka.wire.auth;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The member keys of a process, which follow its key file. A change applies only to new connections. Thread-safe. */
@NullMarked
public final class KeyRing {
    private static final Logger LOG = LoggerFactory.getLogger("NETWORK");

    private final Supplier<List<String>> file;
    private Set<String> loaded;
    private volatile SaltedKeys current;
    private volatile Optional<String> reloadFailure = Optional.empty();

    /** Reads the keys from {@code file}, which throws a {@link CommandException} without any key in it if it is unusable. */
    public KeyRing(Supplier<List<String>> file) {
        this.file = file;
        List<String> keys = file.get().stream().distinct().toList();
        loaded = Set.copyOf(keys);
        current = new SaltedKeys(keys);
    }

    /** Creates a ring whose keys never change. */
    static KeyRing of(List<String> keys) {
        List<String> copy = List.copyOf(keys);
        return new KeyRing(() -> copy);
    }

    SaltedKeys current() {
        return current;
    }

    /** Loads the file if its keys have changed. If they are unusable, it keeps the current ones and tries again at the next call. */
    public synchronized void reloadIfChanged() {
        try {
            List<String> keys = file.get().stream().distinct().toList();
            if (!loaded.equals(Set.copyOf(keys))) {
                checkChange(keys);
                loaded = Set.copyOf(keys);
                current = new SaltedKeys(keys);
                LogEvent.log(LOG.atInfo(), 20_014_160, "Reloaded the key file. Keys in use: {keys}", keys.size());
            }
            reloadFailure = Optional.empty();
        } catch (CommandException e) {
            String reason = e.getMessage() + " The previous keys stay in use.";
            if (!reloadFailure.equals(Optional.of(reason))) {
                LogEvent.log(LOG.atWarn(), 20_014_161, "{reason}", reason);
            }
            reloadFailure = Optional.of(reason);
        }
    }

    private void checkChange(List<String> keys) {
        // A short key that is already in use may stay beside a long one, to rotate away from it.
        if (keys.stream().allMatch(ClusterKey::isShort)
                || keys.stream().anyMatch(key -> ClusterKey.isShort(key) && !loaded.contains(key))) {
            throw BAD_VALUE.because(
                    "The changed key file has a short key, which can be guessed. Use a key from 'openssl rand -base64 756'.");
        }
        // This also rejects a file that is read while its only key is half written.
        if (Collections.disjoint(keys, loaded)) {
            throw BAD_VALUE.because(
                    "The changed key file has none of the keys in use, so members could no longer connect. List the old and the new key first, as in docs/operations/tls.md.");
        }
    }

    /** Returns why the changed file is not in use. */
    public Optional<String> reloadFailure() {
        return reloadFailure;
    }
}
