package io.ostraka.lab.input;

import io.ostraka.core.error.CommandException;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Sample;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BSONException;
import org.bson.json.JsonParseException;
import org.jspecify.annotations.NullMarked;

/** Collects the unreadable records and the caveats of the input. */
@NullMarked
public final class Diagnostics {
    private static final int MAX_REPORTED = 20;

    private final Consumer<String> errors;
    private final List<String> notes = new ArrayList<>();
    private long skipped;
    private String lastSkipped = "";

    public Diagnostics(Consumer<String> errors) {
        this.errors = errors;
    }

    public void skip(String location, String reason) {
        lastSkipped = location + ": " + Formats.excerpt(reason);
        if (++skipped <= MAX_REPORTED) {
            errors.accept(location + ": skipped: " + Formats.excerpt(reason));
        } else if (skipped == MAX_REPORTED + 1) {
            errors.accept("Further unreadable records are only counted.");
        }
    }

    /** Runs the parser of one record, and skips the record if it is malformed. */
    public void attempt(Supplier<String> location, Runnable parser) {
        try {
            parser.run();
        } catch (JsonParseException | BSONException | CommandException | IllegalArgumentException e) {
            skip(location.get(), String.valueOf(e.getMessage()));
        }
    }

    public void note(String note) {
        notes.add(note);
    }

    /** Combines the finished samplers' results with the notes about them. */
    public Dataset dataset(CollectionInfo collection, Sample sample, QuerySampler queries) {
        return queries.finish(collection, sample);
    }

    public long skipped() {
        return skipped;
    }

    /** Returns the location of the latest skipped record, and the reason. */
    public String lastSkipped() {
        return lastSkipped;
    }

    public List<String> notes() {
        List<String> all = new ArrayList<>(new LinkedHashSet<>(notes));
        if (skipped > 0) {
            all.add("Skipped " + Formats.count(skipped) + " unreadable "
                    + (skipped == 1 ? "line or record." : "lines or records."));
        }
        return all;
    }
}
