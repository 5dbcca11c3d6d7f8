package io.ostraka.undo.source;

import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.sync.client.Output;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Reads each past state from the first source that has it. Not thread-safe. */
@NullMarked
public final class Sources {
    private final List<Source> sources;
    private final Output output;
    private final Set<String> announced = new HashSet<>();

    public Sources(List<Source> sources, Output output) {
        this.sources = sources;
        this.output = output;
    }

    public Source.Resolved resolve(RequestedTime time) {
        return first(time, source -> source.resolve(time));
    }

    public boolean isDuringDdl(BsonTimestamp time) {
        return first(new RequestedTime.ClusterTime(time), source -> source.isDuringDdl(time));
    }

    public State at(BsonTimestamp time) {
        return new State() {
            @Override
            public <T> T read(Function<StateReader, T> work) {
                return first(new RequestedTime.ClusterTime(time), source -> {
                    T result = source.at(time).read(work);
                    if (announced.add(source.name())) {
                        output.result("Source: " + source.name());
                    }
                    return result;
                });
            }
        };
    }

    private <T> T first(RequestedTime time, Function<Source, T> work) {
        Map<Source, UnavailableException> failures = new LinkedHashMap<>();
        for (Source source : sources) {
            try {
                return work.apply(source);
            } catch (UnavailableException e) {
                failures.put(source, e);
            }
        }
        List<String> lines = new ArrayList<>(List.of("No source covers " + time + "."));
        failures.forEach((source, failure) -> {
            lines.add(source.reach());
            if (failure.getCause() != null) {
                lines.add("  " + failure.getMessage());
            }
        });
        if (sources.size() == 1) {
            lines.add("To read a backup, add --backup.");
        }
        throw new UnavailableException(String.join("\n", lines));
    }
}
