package io.ostraka.acceptance.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Undoes DDL operations from the snapshot history. */
@ExtendWith(SharedCluster.class)
class DropUndoTest {
    @TempDir
    Path directory;

    /** Returns the options that a listing gives for the last operation of a kind. */
    static Object[] listed(UndoRun scope, String operation) {
        String listing = scope.with("--since", Instant.now().minusSeconds(30)).succeeds();
        List<MatchResult> lines = Pattern.compile(" " + operation + " +--time (\\S+)")
                .matcher(listing)
                .results()
                .toList();
        assertThat(lines).as(listing).isNotEmpty();
        return new Object[] {"--time", lines.getFirst().group(1)};
    }

    @Test
    void aDroppedDatabaseAndADroppedGroupLeaderReturnWhole(SharedCluster shared) {
        Database db = new Database(shared.client(), "undoDropped");
        Shop.fill(db);
        Map<String, Object> before = db.describe();
        db.run("{dropDatabase: 1}");

        UndoRun database = new UndoRun(shared.cluster().connectionString(), "--ns", db.name());
        database.with(listed(database, "dropDatabase undoDropped"))
                .with("--dir", directory.resolve("a"), "--apply")
                .succeeds();
        assertThat(db.describe()).containsExactlyInAnyOrderEntriesOf(before);

        db.run("{drop: 'orders'}");
        db.insert("orders", "{_id: 'written after the drop', tenant: 1}");
        UndoRun orders = new UndoRun(shared.cluster().connectionString(), "--ns", db.name() + ".orders");
        assertThat(orders.with(listed(orders, "drop undoDropped.orders"))
                        .with("--dir", directory.resolve("b"), "--apply")
                        .succeeds())
                .contains("insert 10, replace 0, delete 1");
        assertThat(db.describe()).containsExactlyInAnyOrderEntriesOf(before);
        db.run("{dropDatabase: 1}");
        db.admin("{removeShardFromZone: 'shard1', zone: 'DB'}");
    }

    /** A tool that is killed before it has recorded a step repeats that step. */
    @Test
    @Tag("long")
    void everyStepCanBeRepeated(SharedCluster shared) throws IOException {
        Database db = new Database(shared.client(), "undoRepeated");
        Shop.fill(db);
        db.insert("series", "{_id: 1, t: {$date: 2000}, m: 1}");
        Map<String, Object> before = db.describe();
        UndoRun undo = new UndoRun(
                shared.cluster().connectionString(),
                "--ns",
                db.name(),
                "--time",
                db.now(),
                "--dir",
                directory,
                "--apply");
        db.admin("{movePrimary: 'DB', to: 'shard1'}");
        assertThat(undo.succeeds()).contains("nothing to write").doesNotContain("created again");
        db.run("{dropDatabase: 1}");
        undo.succeeds();

        for (Path record : Directories.list(directory.resolve("run-1"), "finished|.*\\.(created|journal)")) {
            Files.delete(record);
        }
        assertThat(undo.succeeds()).contains("Resuming");
        assertThat(db.describe()).containsExactlyInAnyOrderEntriesOf(before);
        db.run("{dropDatabase: 1}");
        db.admin("{removeShardFromZone: 'shard1', zone: 'DB'}");
    }

    @Test
    @Tag("long")
    void droppedIndexesAndRepeatedIdsReturn(SharedCluster shared) {
        Database db = new Database(shared.client(), "undoIndexes");
        db.shardByTenant("c", 5);
        db.admin("{shardCollection: 'DB.c', key: {tenant: 1}, uniqueIds: false}");
        db.run("{createIndexes: 'c', indexes: [{key: {n: 1}, name: 'n'}]}");
        db.insert("c", "{_id: 1, tenant: 1}, {_id: 1, tenant: 7}");
        Map<String, Object> before = db.describe();
        UndoRun scope = new UndoRun(shared.cluster().connectionString(), "--ns", db.name() + ".c");

        for (String operation : List.of("dropIndexes", "drop")) {
            db.run(operation.equals("drop") ? "{drop: 'c'}" : "{dropIndexes: 'c', index: 'n'}");
            scope.with(listed(scope, operation + " undoIndexes.c"))
                    .with("--dir", directory.resolve(operation), "--apply")
                    .succeeds();
            assertThat(db.describe()).containsExactlyInAnyOrderEntriesOf(before);
        }
        db.run("{dropDatabase: 1}");
    }
}
