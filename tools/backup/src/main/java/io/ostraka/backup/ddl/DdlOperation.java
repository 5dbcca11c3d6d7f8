package io.ostraka.backup.ddl;

import java.util.Optional;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * A DDL operation in an archive.
 *
 * @param destructive whether it can remove data, indexes or constraints
 * @param start the time of its first archived write, which identifies it
 * @param startArchived false if it started before the log did
 * @param event the time of its change event, or of its end if it has none; empty if the log ends first
 * @param logEnd the last time of the continuous log that contains it
 */
@NullMarked
public record DdlOperation(
        String command,
        String namespace,
        String details,
        boolean destructive,
        BsonTimestamp start,
        boolean startArchived,
        Optional<BsonTimestamp> event,
        BsonTimestamp logEnd) {
    /** Whether servers restored to a time would carry out a destructive operation whose change event is later. */
    public boolean isPendingAt(BsonTimestamp time) {
        return destructive
                && start.compareTo(time) <= 0
                && event.map(at -> time.compareTo(at) < 0).orElseGet(() -> time.compareTo(logEnd) <= 0);
    }

    /** Returns the new name that a rename gives. */
    public Optional<String> target() {
        return Optional.of(details)
                .filter(_ -> command.equals("renameCollection"))
                .map(text -> text.replaceFirst("^to ", "").replaceFirst(", replacing it$", ""));
    }

    /** Whether it is a rename that dropped a collection of the new name. */
    public boolean replacesTarget() {
        return target().isPresent() && details.endsWith(", replacing it");
    }

    @Override
    public String toString() {
        // Clients choose the names, which must not forge lines of output.
        return (command + " " + namespace + " " + details).strip().replaceAll("\\p{Cc}", "?");
    }
}
