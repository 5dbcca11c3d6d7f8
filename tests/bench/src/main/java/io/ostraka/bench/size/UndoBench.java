package io.ostraka.bench.size;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Measures {@code ostraka undo}, and what the history that it reads costs. */
@NullMarked
public final class UndoBench {
    private static final String USAGE =
            "Name a case and its settings: tenant [tenantMB=20] [collectionMB=200] | list [collectionMB=1000] | history [seconds=3600] [rate=500] [collectionMB=200]";
    private static final Map<String, Map<String, Integer>> DEFAULTS = Map.of(
            "tenant", Map.of("tenantMB", 20, "collectionMB", 200),
            "list", Map.of("collectionMB", 1_000),
            "history", Map.of("seconds", 3_600, "rate", 500, "collectionMB", 200));

    private UndoBench() {}

    public static void run(List<String> arguments) throws IOException {
        Map<String, Integer> settings =
                new HashMap<>(arguments.isEmpty() ? Map.of() : DEFAULTS.getOrDefault(arguments.getFirst(), Map.of()));
        if (settings.isEmpty()) {
            throw new IllegalArgumentException(USAGE);
        }
        for (String argument : arguments.subList(1, arguments.size())) {
            String[] parts = argument.split("=", 2);
            if (!argument.matches("\\w+=[1-9]\\d{0,8}")
                    || settings.replace(parts[0], Integer.valueOf(parts[1])) == null) {
                throw new IllegalArgumentException(USAGE);
            }
        }
        SizeBench.deleteData();
        // An event has about a kilobyte.
        long events = settings.getOrDefault("collectionMB", 0) * (long) Events.BATCH;
        switch (arguments.getFirst()) {
            case "tenant" -> UndoCases.tenant(settings.getOrDefault("tenantMB", 0) * (long) Events.BATCH, events);
            case "list" -> UndoCases.list(events);
            default -> HistoryCase.run(settings.getOrDefault("seconds", 0), settings.getOrDefault("rate", 0), events);
        }
        SizeBench.deleteData();
    }
}
