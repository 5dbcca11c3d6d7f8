package io.ostraka.security.login;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.security.user.Account;
import io.ostraka.security.user.AuthParameters;
import io.ostraka.security.user.QualifiedName;
import io.ostraka.security.user.UserDirectory;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Keeps the accounts of logged-in users current. An entry lives only as long as a connection uses it. Thread-safe. */
@NullMarked
public final class AccountCache {
    private static final long RETRY_MILLIS = 10_000;
    private static final long REFRESH_TIMEOUT_MILLIS = 1_000;
    private static final long REQUIRED_TIMEOUT_MILLIS = 20_000;

    private record Version(Optional<Account> account, long generation, Deadline expires) {}

    private final UserDirectory directory;
    private final AuthParameters parameters;
    private final Clock clock;
    private final AtomicLong generation = new AtomicLong();
    private final Map<List<Object>, WeakReference<Entry>> entries = new WeakHashMap<>();

    public AccountCache(UserDirectory directory, AuthParameters parameters, Clock clock) {
        this.parameters = parameters;
        this.directory = directory;
        this.clock = clock;
    }

    /** Makes every connection reload its user before its next command. */
    public void invalidate() {
        generation.incrementAndGet();
    }

    /** Returns the entry for an account that has just logged in. It is reloaded on its next use. */
    synchronized Entry entry(Account account) {
        List<Object> key = List.of(account.name(), account.id());
        Entry entry =
                Optional.ofNullable(entries.get(key)).map(WeakReference::get).orElseGet(() -> new Entry(key, account));
        entries.remove(key);
        entries.put(entry.key, new WeakReference<>(entry));
        entry.version = new Version(Optional.empty(), -1, Deadline.never(clock));
        return entry;
    }

    /** One user, shared by their connections. */
    final class Entry {
        private final List<Object> key;
        private final QualifiedName name;
        private final BsonValue id;
        private final ReentrantLock lock = new ReentrantLock();
        private volatile Version version = new Version(Optional.empty(), -1, Deadline.never(clock));

        private Entry(List<Object> key, Account account) {
            this.key = key;
            name = account.name();
            id = account.id();
        }

        /** Returns the account, or empty if the user was dropped. */
        Optional<Account> current() {
            Version known = version;
            return isCurrent(known) ? known.account() : refresh();
        }

        private boolean isCurrent(Version known) {
            return known.generation() == generation.get() && !known.expires().hasPassed();
        }

        private Optional<Account> refresh() {
            Operation operation =
                    Operation.ofProcess("usersInfo", "admin", Deadline.in(clock, REQUIRED_TIMEOUT_MILLIS));
            operation.awaitLock(lock, Long.MAX_VALUE);
            try {
                Version known = version;
                if (!isCurrent(known)) {
                    known = load(known, operation);
                    version = known;
                }
                return known.account();
            } finally {
                lock.unlock();
            }
        }

        private Version load(Version known, Operation operation) {
            long wanted = generation.get();
            boolean invalidated = wanted != known.generation();
            try {
                Optional<Account> account = directory.find(
                        name,
                        invalidated
                                ? operation
                                : operation.task("usersInfo", Deadline.in(clock, REFRESH_TIMEOUT_MILLIS)));
                return new Version(
                        account.filter(found -> found.id().equals(id)),
                        wanted,
                        Deadline.in(clock, parameters.userCacheMillis()));
            } catch (CommandException error) {
                if (invalidated) {
                    throw error;
                }
                // Open connections keep working while the config servers are unreachable.
                return new Version(known.account(), wanted, Deadline.in(clock, RETRY_MILLIS));
            }
        }
    }
}
