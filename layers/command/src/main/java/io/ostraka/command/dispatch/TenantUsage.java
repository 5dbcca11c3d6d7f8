package io.ostraka.command.dispatch;

import io.ostraka.core.operation.Tenant;
import io.ostraka.core.time.Clock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the operations and the time of each tenant in one process, for the current and the previous period. A period that sees
 * too many tenants forgets its smallest ones, which makes its counts lower bounds. Thread-safe.
 */
@NullMarked
public final class TenantUsage {
    /** The internal command that returns a {@link Report}. Its value lists the databases. */
    public static final String COMMAND = "_tenantUsage";

    static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(5);
    static final int MAX_TENANTS = 4096;

    public record Amount(long operations, long nanos) {
        static final Amount NONE = new Amount(0, 0);

        Amount plus(Amount other) {
            return new Amount(operations + other.operations, nanos + other.nanos);
        }
    }

    /** The amounts of one process or several. They are estimated if some were dropped. */
    public record Report(Map<Tenant, Amount> amounts, boolean estimated) {
        public static final Report EMPTY = new Report(Map.of(), false);

        public Amount of(Tenant tenant) {
            return amounts.getOrDefault(tenant, Amount.NONE);
        }

        public Report plus(Report other) {
            Map<Tenant, Amount> sum = new HashMap<>(amounts);
            other.amounts.forEach((tenant, amount) -> sum.merge(tenant, amount, Amount::plus));
            return new Report(sum, estimated || other.estimated);
        }

        /** Returns the tenants with the most time, and those with the most operations. */
        public Set<Tenant> largest(int count) {
            return Stream.<ToLongFunction<Amount>>of(Amount::nanos, Amount::operations)
                    .flatMap(measure -> amounts.entrySet().stream()
                            .sorted(Map.Entry.comparingByValue(
                                    Comparator.comparingLong(measure).reversed()))
                            .limit(count))
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toCollection(HashSet::new));
        }

        public BsonDocument toBson() {
            BsonArray rows = new BsonArray();
            amounts.forEach((tenant, amount) -> rows.add(tenant.toBson()
                    .append("operations", new BsonInt64(amount.operations))
                    .append("nanos", new BsonInt64(amount.nanos))));
            return new BsonDocument("tenants", rows).append("estimated", BsonBoolean.valueOf(estimated));
        }

        public static Report parse(BsonDocument reply) {
            return new Report(
                    reply.getArray("tenants").stream()
                            .map(BsonValue::asDocument)
                            .collect(Collectors.toMap(
                                    Tenant::parse,
                                    row -> new Amount(
                                            row.getInt64("operations").getValue(),
                                            row.getInt64("nanos").getValue()))),
                    reply.getBoolean("estimated").getValue());
        }
    }

    private static final class Period {
        final long number;
        final Map<Tenant, Amount> amounts = new ConcurrentHashMap<>();
        volatile boolean pruned;

        Period(long number) {
            this.number = number;
        }

        synchronized void prune() {
            if (amounts.size() > MAX_TENANTS) {
                pruned = true;
                amounts.keySet().retainAll(new Report(Map.copyOf(amounts), true).largest(MAX_TENANTS / 4));
            }
        }
    }

    private volatile Period current = new Period(Long.MIN_VALUE);
    private Period previous = current;

    /** Adds a client's request, with the time that the client has waited for it. */
    public void add(Tenant tenant, long nanos, long now) {
        Period period = current;
        if (period.number < Math.floorDiv(now, PERIOD_NANOS)) {
            period = advance(now);
        }
        period.amounts.merge(tenant, new Amount(1, Math.max(0, nanos)), Amount::plus);
        if (period.amounts.size() > MAX_TENANTS) {
            period.prune();
        }
    }

    private synchronized Period advance(long now) {
        long number = Math.floorDiv(now, PERIOD_NANOS);
        if (current.number < number) {
            previous = current.number == number - 1 ? current : new Period(number - 1);
            current = new Period(number);
        }
        return current;
    }

    public synchronized Report report(Set<String> databases, long now) {
        Period latest = advance(now);
        Report all = new Report(previous.amounts, previous.pruned).plus(new Report(latest.amounts, latest.pruned));
        all.amounts().keySet().removeIf(tenant -> !databases.contains(tenant.database()));
        return all;
    }

    public static Command<Set<String>> command(Supplier<TenantUsage> usage, Clock clock) {
        return CommandSpec.internal(
                        COMMAND,
                        CommandRequirements.Kind.STATELESS,
                        fields -> fields.own().asArray().stream()
                                .map(name -> name.asString().getValue())
                                .collect(Collectors.toSet()))
                .handle((databases, _) ->
                        usage.get().report(databases, clock.nanos()).toBson());
    }
}
