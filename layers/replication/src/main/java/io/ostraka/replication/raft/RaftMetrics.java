package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.RatisMetrics;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.jspecify.annotations.NullMarked;

/** Collects Ratis's metrics, and is found by it as a service. Timers keep only totals: Ratis's own histograms cost a twelfth of a write's CPU time. Thread-safe. */
@NullMarked
public final class RaftMetrics extends MetricRegistries {

    private final Map<MetricRegistryInfo, RatisMetricRegistry> registries = new ConcurrentHashMap<>();

    @Override
    public RatisMetricRegistry create(MetricRegistryInfo info) {
        return registries.computeIfAbsent(info, Registry::new);
    }

    @Override
    public boolean remove(MetricRegistryInfo info) {
        return registries.remove(info) != null;
    }

    @Override
    public Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
        return Optional.ofNullable(registries.get(info));
    }

    @Override
    public Set<MetricRegistryInfo> getMetricRegistryInfos() {
        return Set.copyOf(registries.keySet());
    }

    @Override
    public Collection<RatisMetricRegistry> getMetricRegistries() {
        return Set.copyOf(registries.values());
    }

    @Override
    public void clear() {
        registries.clear();
    }

    @Override
    public void addReporterRegistration(
            Consumer<RatisMetricRegistry> reporterRegistration, Consumer<RatisMetricRegistry> stopReporter) {
        // serverStatus is the only reporter.
    }

    @Override
    public void enableJmxReporter() {
        // serverStatus is the only reporter.
    }

    @Override
    public void enableConsoleReporter(TimeDuration consoleReportRate) {
        // serverStatus is the only reporter.
    }

    /** Returns the metrics of one member, by their kind and name. */
    static BsonDocument of(RaftServer.Division division) {
        String memberId = division.getMemberId().toString();
        List<RatisMetricRegistry> sources = new ArrayList<>(global().getMetricRegistries());
        // Ratis unregisters the server's metrics when a leader steps down, but keeps updating them.
        sources.add(((RatisMetrics) division.getRaftServerMetrics()).getRegistry());
        BsonDocument all = new BsonDocument();
        for (RatisMetricRegistry each : sources) {
            if (each instanceof Registry registry && registry.info.getPrefix().equals(memberId)) {
                registry.addTo(all);
            }
        }
        return all;
    }

    private record Timer(LongAdder count, LongAdder nanos) implements Timekeeper {
        @Override
        public Timekeeper.Context time() {
            long start = Clock.SYSTEM.nanos();
            return () -> {
                long elapsed = Clock.SYSTEM.nanos() - start;
                count.increment();
                nanos.add(elapsed);
                return elapsed;
            };
        }
    }

    private record Registry(
            MetricRegistryInfo info,
            Map<String, LongCounter> counters,
            Map<String, Timer> timers,
            Map<String, Supplier<?>> gauges)
            implements RatisMetricRegistry {
        Registry(MetricRegistryInfo info) {
            this(info, new ConcurrentHashMap<>(), new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
        }

        @Override
        public Timekeeper timer(String name) {
            return timers.computeIfAbsent(name, _ -> new Timer(new LongAdder(), new LongAdder()));
        }

        @Override
        public LongCounter counter(String name) {
            return counters.computeIfAbsent(name, _ -> new Counter(new LongAdder()));
        }

        @Override
        public boolean remove(String name) {
            return counters.remove(name) != null || timers.remove(name) != null || gauges.remove(name) != null;
        }

        @Override
        public <T> void gauge(String name, Supplier<Supplier<T>> gaugeSupplier) {
            gauges.put(name, gaugeSupplier.get());
        }

        @Override
        public MetricRegistryInfo getMetricRegistryInfo() {
            return info;
        }

        void addTo(BsonDocument all) {
            counters.forEach((name, counter) -> put(all, "counts", name, counter.getCount()));
            timers.forEach((name, timer) -> {
                put(all, "counts", name, timer.count.sum());
                put(all, "nanos", name, timer.nanos.sum());
            });
            gauges.forEach((name, gauge) -> {
                if (gauge.get() instanceof Number value && Double.isFinite(value.doubleValue())) {
                    put(all, "gauges", name, value);
                }
            });
        }

        private void put(BsonDocument all, String kind, String name, Number value) {
            all.computeIfAbsent(kind, _ -> new BsonDocument())
                    .asDocument()
                    .put(info.getMetricsComponentName() + "_" + name, new BsonDouble(value.doubleValue()));
        }
    }

    private record Counter(LongAdder count) implements LongCounter {
        @Override
        public void inc(long n) {
            count.add(n);
        }

        @Override
        public void dec(long n) {
            count.add(-n);
        }

        @Override
        public long getCount() {
            return count.sum();
        }
    }
}
