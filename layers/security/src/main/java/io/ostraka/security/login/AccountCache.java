package io.ostraka.security.login;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Async;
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
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the accounts of logged-in users current. An entry lives only as long as a connection uses it. Thread-safe. */
@NullMarked
public final class AccountCache {
    private static final Logger LOG = LoggerFactory.getLogger("ACCESS");
    private static final long RETRY_MILLIS = 10_000;
    private static final long REFRESH_TIMEOUT_MILLIS = 1_000;
    private static final long REQUIRED_TIMEOUT_MILLIS = 20_000;

    /** The result of a lookup, with the sequence number that was taken before the lookup began. */
    private record Version(Optional<Account> account, long sequence, Deadline expires) {
        Version expiring(Deadline deadline) {
            return new Version(account, sequence, deadline);
        }
    }

    private final UserDirectory directory;
    private final AuthParameters parameters;
    private final Clock clock;
    private final AtomicLong sequence = new AtomicLong();
    private final AtomicLong invalidatedAt = new AtomicLong();
    private final Map<List<Object>, WeakReference<Entry>> entries = new WeakHashMap<>();

    public AccountCache(UserDirectory directory, AuthParameters parameters, Clock clock) {
        this.parameters = parameters;
        this.directory = directory;
        this.clock = clock;
    }

    /** Makes every connection reload its user before its next command, which fails if the lookup does. */
    public void invalidate() {
        invalidatedAt.accumulateAndGet(nextSequence(), Math::max);
    }

    /** Makes every connection try to reload its user. A connection keeps its privileges if the lookup fails. */
    public synchronized void expire() {
        for (WeakReference<Entry> reference : entries.values()) {
            Entry entry = reference.get();
            if (entry != null) {
                entry.version.updateAndGet(known -> known.expiring(new Deadline(clock, clock.nanos())));
            }
        }
    }

    /** Orders a lookup that is about to begin among other lookups and invalidations. */
    long nextSequence() {
        return sequence.incrementAndGet();
    }

    /** Returns the entry for an account that a login looked up after taking {@code lookupSequence}. */
    synchronized Entry entry(Account account, long lookupSequence) {
        List<Object> key = List.of(account.name(), account.id());
        Entry entry =
                Optional.ofNullable(entries.get(key)).map(WeakReference::get).orElseGet(() -> new Entry(key, account));
        entries.remove(key);
        entries.put(entry.key, new WeakReference<>(entry));
        entry.update(Optional.of(account), lookupSequence);
        return entry;
    }

    /** One user, shared by their connections. */
    final class Entry {
        private final List<Object> key;
        private final QualifiedName name;
        private final BsonValue id;
        private final ReentrantLock lock = new ReentrantLock();
        private final AtomicReference<Version> version =
                new AtomicReference<>(new Version(Optional.empty(), -1, Deadline.never(clock)));

        private Entry(List<Object> key, Account account) {
            this.key = key;
            name = account.name();
            id = account.id();
        }

        /** Returns the account, or empty if the user was dropped. */
        Optional<Account> current() {
            Version known = Objects.requireNonNull(version.get());
            return isCurrent(known) ? known.account() : refresh();
        }

        private boolean isCurrent(Version known) {
            return known.sequence() > invalidatedAt.get() && !known.expires().hasPassed();
        }

        private Optional<Account> refresh() {
            Operation operation = lookup(REQUIRED_TIMEOUT_MILLIS);
            operation.awaitLock(lock, Long.MAX_VALUE);
            try {
                Version known = Objects.requireNonNull(version.get());
                if (known.sequence() < invalidatedAt.get()) {
                    load(operation);
                } else if (known.expires().hasPassed()) {
                    loadOrKeep(known);
                }
                return Objects.requireNonNull(version.get()).account();
            } finally {
                lock.unlock();
            }
        }

        private void loadOrKeep(Version known) {
            try {
                load(lookup(REFRESH_TIMEOUT_MILLIS));
            } catch (CommandException error) {
                // Open connections keep working while the config servers are unreachable.
                version.compareAndSet(known, known.expiring(Deadline.in(clock, RETRY_MILLIS)));
                Async.start("user refresh", this::loadInBackground);
            }
        }

        /** Lets a revocation arrive from config servers that always take longer than a command waits. */
        private void loadInBackground() {
            try {
                load(lookup(REQUIRED_TIMEOUT_MILLIS));
            } catch (CommandException error) {
                LOG.debug("Could not reload the user {}: {}", name, error.getMessage());
            }
        }

        private Operation lookup(long timeoutMillis) {
            return Operation.ofProcess("usersInfo", "admin", Deadline.in(clock, timeoutMillis));
        }

        private void load(Operation operation) {
            long lookupSequence = nextSequence();
            update(
                    directory
                            .findAgain(name, operation)
                            .filter(found -> found.id().equals(id)),
                    lookupSequence);
        }

        private void update(Optional<Account> account, long lookupSequence) {
            Version loaded = new Version(account, lookupSequence, Deadline.in(clock, parameters.userCacheMillis()));
            version.updateAndGet(known -> known.sequence() > lookupSequence ? known : loaded);
        }
    }
}
