package io.ostraka.console;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.ostraka.command.admin.MonitoredProcess;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The Prometheus registry: Micrometer's JVM meters and the counters of each process. */
@NullMarked
final class Metrics implements AutoCloseable {
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics garbageCollection = new JvmGcMetrics();

    Metrics(Supplier<List<MonitoredProcess>> processes) {
        registry.config().meterFilter(new MeterFilter() {
            @Override
            public Meter.Id map(Meter.Id id) {
                return id.withName("ostraka." + id.getName());
            }
        });
        List.of(garbageCollection, new JvmMemoryMetrics(), new JvmThreadMetrics(), new FileDescriptorMetrics())
                .forEach(binder -> binder.bindTo(registry));
        FunctionCounter.builder(
                        "process.cpu",
                        ProcessHandle.current(),
                        process -> process.info()
                                .totalCpuDuration()
                                .map(time -> time.toMillis() / 1e3)
                                .orElse(Double.NaN))
                .baseUnit("seconds")
                .description("CPU time of the JVM")
                .register(registry);
        List<StatusMetric> definitions = StatusMetric.load();
        MultiCollector status = () -> new StatusScrape(definitions).collect(processes.get());
        registry.getPrometheusRegistry().register(status);
    }

    String scrape() {
        return registry.scrape();
    }

    @Override
    public void close() {
        garbageCollection.close();
        registry.close();
    }
}
