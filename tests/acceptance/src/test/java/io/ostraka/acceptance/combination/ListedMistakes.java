package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.undo.ListedLine;
import io.ostraka.acceptance.undo.UndoRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;

/** Mixes a mistake with good writes, finds it in the list of {@code ostraka undo}, and runs the printed command. */
final class ListedMistakes {
    private static final Pattern NOT_RESTORED = Pattern.compile("listed in (\\S+)");

    private final Turn turn;
    private final Cluster cluster;
    private final BsonTimestamp start;
    private final List<Object> scope = new ArrayList<>();

    private ListedMistakes(Turn turn) {
        this.turn = turn;
        cluster = turn.cluster();
        start = UndoActions.now(turn);
        scope.addAll(List.of("--ns", turn.database()));
    }

    static void undoWrite(Turn turn) {
        UndoActions.withHistory(turn, () -> new ListedMistakes(turn).undoWrite());
    }

    static void undoDrop(Turn turn) {
        UndoActions.withHistory(turn, () -> new ListedMistakes(turn).undoDrop());
    }

    private void undoWrite() {
        writeWell();
        Selection tenant = UndoActions.anyScope(turn);
        Selection selection = UndoActions.anyScope(turn);
        scope.addAll(List.of("--filter", UndoActions.argument(tenant)));
        boolean deletes = turn.random().nextBoolean();
        List<BsonDocument> damaged = selection.in(turn.collection().documents());
        String mark = "m" + turn.random().nextInt();

        BsonTimestamp before = UndoActions.now(turn);
        cluster.change(
                turn.database(),
                deletes
                        ? json("{delete: '%s', deletes: [{q: %s, limit: 0}]}", turn.name(), selection.filter())
                        : json(
                                "{update: '%s', updates: [{q: %s, u: {$set: {%s: true}}, multi: true}]}",
                                turn.name(), selection.filter(), "'" + mark + "'"));
        BsonTimestamp after = UndoActions.now(turn);
        if (deletes) {
            turn.collection().remove(selection.matches());
        } else {
            damaged.forEach(document -> turn.collection().put(marked(document, mark)));
        }
        writeWell();
        if (tenant.in(damaged).isEmpty()) {
            return;
        }

        ListedLine line = line(before, after, (deletes ? "delete " : "update ") + turn.slot() + ",");
        // A wider period stands for the writes that run beside a long command.
        boolean widened = turn.random().nextBoolean();
        Set<Integer> listed = apply(
                widened
                        ? List.of("--time", start, "--until", UndoActions.now(turn), "--only", line.selector())
                        : line.options());
        for (BsonDocument document : tenant.in(damaged)) {
            Optional<BsonDocument> present = turn.collection().find(Documents.id(document));
            boolean unchanged = present.equals(deletes ? Optional.empty() : Optional.of(marked(document, mark)));
            if (listed.contains(Documents.id(document))) {
                // A deleted document can have been inserted and deleted again.
                assertThat(!unchanged || widened).as("%s is listed", document).isTrue();
            } else {
                assertThat(unchanged || present.equals(Optional.of(document)))
                        .as("%s is not listed", document)
                        .isTrue();
                turn.collection().put(document);
            }
        }
    }

    private static BsonDocument marked(BsonDocument document, String mark) {
        return document.clone().append(mark, BsonBoolean.TRUE);
    }

    private void undoDrop() {
        writeWell();
        BsonTimestamp before = UndoActions.now(turn);
        cluster.change(turn.database(), json("{drop: '%s'}", turn.name()));
        BsonTimestamp after = UndoActions.now(turn);
        turn.collection().replacements++;
        turn.collection().previousKey = Optional.empty();
        // An insert creates the collection again without options, and the undo then asks the user to rename it.
        if (turn.collection().kind().options.equals("{}") && turn.random().nextBoolean()) {
            WriteActions.insert(turn, 2);
        }
        insertElsewhere();

        assertThat(apply(line(before, after, "drop " + turn.slot()).options())).isEmpty();
    }

    private void writeWell() {
        WriteActions.any(turn);
        insertElsewhere();
    }

    private void insertElsewhere() {
        Slot.ALL.stream()
                .filter(other -> !other.equals(turn.slot()) && other.database().equals(turn.database()))
                .map(turn::on)
                .filter(Turn::exists)
                .forEach(other -> WriteActions.insert(other, 2));
    }

    private ListedLine line(BsonTimestamp before, BsonTimestamp after, String description) {
        String listing = run(List.of("--since", before, "--until", after)).succeeds();
        List<ListedLine> lines = ListedLine.parse(listing).stream()
                .filter(line -> line.description().startsWith(description))
                .toList();
        assertThat(lines).as(listing).hasSize(1);
        return lines.getFirst();
    }

    private UndoRun run(List<?> options) {
        Object[] arguments = Stream.concat(scope.stream(), options.stream()).toArray();
        cluster.transcript().add("undo " + List.of(arguments));
        return new UndoRun("mongodb://" + cluster.router(), arguments);
    }

    /** Returns the IDs of the documents that the tool lists as not restored. */
    private Set<Integer> apply(List<?> options) {
        List<String> listed = new ArrayList<>();
        RealDeployment.inTemporaryDirectory(directory -> NOT_RESTORED
                .matcher(run(Stream.concat(options.stream(), Stream.of("--dir", directory, "--apply"))
                                .toList())
                        .exitsWith(0, 3))
                .results()
                .forEach(file -> listed.addAll(lines(Path.of(file.group(1))))));
        assertThat(listed).allMatch(line -> line.contains("it was written again since"));
        return listed.stream().map(BsonDocument::parse).map(Documents::id).collect(Collectors.toSet());
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
