package io.ostraka.acceptance.combination;

import io.ostraka.acceptance.undo.UndoRun;
import io.ostraka.server.process.MemberProcess;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/** Makes mistakes, and undoes them with {@code ostraka undo}. */
final class UndoActions {
    /** The model cannot follow the order in which a capped collection is refilled. */
    private static final Predicate<Turn> UNDOABLE =
            Action.REAL.and(Action.EXISTS).and(turn -> !turn.collection().isCapped);

    static final Action UNDO = new Action("undo writes", 3, "", UNDOABLE, turn -> withHistory(turn, () -> undo(turn)));
    static final Action UNDO_LINE = new Action("undo a listed write", 4, "", UNDOABLE, ListedMistakes::undoWrite);
    static final Action UNDO_DROP = new Action("undo a listed drop", 2, "", UNDOABLE, ListedMistakes::undoDrop);

    static final List<Action> ALL = List.of(UNDO, UNDO_LINE, UNDO_DROP);

    private UndoActions() {}

    /** Runs a step with five minutes of history, whatever the setup has. */
    static void withHistory(Turn turn, Runnable step) {
        Cluster cluster = turn.cluster();
        List<MemberProcess> members = cluster.deployment().replicaSets().stream()
                .flatMap(name -> cluster.deployment().members(name).stream())
                .toList();
        members.forEach(member -> cluster.query(
                member.address(), "admin", Json.json("{setParameter: 1, minSnapshotHistoryWindowInSeconds: 300}")));
        step.run();
        members.forEach(cluster::configure);
    }

    static Selection anyScope(Turn turn) {
        Selection drawn = turn.selections().any();
        return turn.random().nextInt(3) > 0 && drawn.options().isEmpty() ? drawn : Selection.ALL;
    }

    static String argument(Selection scope) {
        return scope.filter()
                .toJson(JsonWriterSettings.builder()
                        .outputMode(JsonMode.EXTENDED)
                        .build());
    }

    private static void undo(Turn turn) {
        Cluster cluster = turn.cluster();
        Selection scope = anyScope(turn);
        List<BsonDocument> past = turn.collection().copy();
        List<Object> options = new ArrayList<>(List.of(
                "--ns", turn.slot(), "--filter", argument(scope), "--time", now(turn), "--unique-ids", "--apply"));
        WriteActions.MIXED.perform().accept(turn);
        WriteActions.any(turn);
        if (turn.random().nextBoolean()) {
            options.addAll(List.of("--until", now(turn)));
        }
        RealDeployment.inTemporaryDirectory(directory -> {
            String uri = "mongodb://" + cluster.router();
            cluster.transcript().add("undo " + options);
            options.addAll(List.of("--dir", directory));
            String output = new UndoRun(uri, options.toArray()).succeeds();
            if (output.contains("--revert") && turn.random().nextInt(3) == 0) {
                cluster.transcript().add("revert the undo");
                new UndoRun(uri, "--revert", UndoRun.revertDirectory(output), "--apply").succeeds();
            } else {
                rewind(turn.collection(), past, scope);
            }
        });
    }

    /** Returns a time after the writes through both routers, and before their next ones. */
    static BsonTimestamp now(Turn turn) {
        Cluster cluster = turn.cluster();
        BsonDocument find = Json.json("{find: '%s', readConcern: {level: 'snapshot'}, limit: 1}", turn.name());
        return cluster.deployment().routers().stream()
                .map(router -> cluster.query(router, turn.database(), find)
                        .getDocument("cursor")
                        .getTimestamp("atClusterTime"))
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static void rewind(CollectionModel collection, List<BsonDocument> past, Selection scope) {
        Set<Integer> ids = Stream.concat(past.stream(), collection.documents().stream())
                .filter(scope.matches())
                .map(Documents::id)
                .collect(Collectors.toSet());
        collection.remove(document -> ids.contains(Documents.id(document)));
        past.stream().filter(document -> ids.contains(Documents.id(document))).forEach(collection::put);
    }
}
