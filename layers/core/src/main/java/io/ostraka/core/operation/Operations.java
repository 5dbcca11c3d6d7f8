package io.ostraka.core.operation;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED;

import io.ostraka.core.error.CommandException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/** The operations running now, for {@code currentOp} and {@code killOp}. Thread-safe. */
public final class Operations {
    private final AtomicInteger ids = new AtomicInteger();
    private final Map<Long, Operation> running = new ConcurrentHashMap<>();
    private volatile Supplier<List<BsonDocument>> background = List::of;
    private volatile Supplier<List<BsonDocument>> tasks = List::of;

    private volatile Supplier<List<OpenTransaction>> transactions = List::of;

    /** Sets the source of the open and prepared transactions. */
    public void showTransactions(Supplier<List<OpenTransaction>> open) {
        transactions = open;
    }

    public List<OpenTransaction> transactions() {
        return transactions.get();
    }

    public Optional<Operation> find(long id) {
        return Optional.ofNullable(running.get(id));
    }

    public long nextId() {
        return ids.incrementAndGet() & 0x7FFFFFFF;
    }

    public void begin(Operation operation) {
        running.put(operation.id(), operation);
    }

    public void end(Operation operation) {
        running.remove(operation.id());
        operation.releaseCpu();
    }

    /** Sets the source of the background operations that {@code $currentOp} lists. */
    public void showBackground(Supplier<List<BsonDocument>> rows) {
        background = rows;
    }

    public List<BsonDocument> background() {
        return background.get();
    }

    /** Sets the source of the process's own tasks, which {@code $currentOp} lists together with idle connections. */
    public void showTasks(Supplier<List<BsonDocument>> rows) {
        tasks = rows;
    }

    public List<BsonDocument> tasks() {
        return tasks.get();
    }

    /** All operations, in no order. */
    public Collection<Operation> all() {
        return List.copyOf(running.values());
    }

    public int count() {
        return running.size();
    }

    /** Kills an operation with Interrupted. Returns false if the ID is unknown. */
    public boolean kill(long id) {
        return kill(id, INTERRUPTED.because("operation was interrupted"));
    }

    public boolean kill(long id, CommandException reason) {
        Operation found = running.get(id);
        if (found == null) {
            return false;
        }
        found.kill(reason);
        return true;
    }
}
