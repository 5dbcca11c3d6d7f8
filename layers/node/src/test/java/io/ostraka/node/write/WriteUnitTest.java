package io.ostraka.node.write;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteUnitTest {
    private static final RecordId LOCKED = RecordId.of(1);

    private TestMember test;
    private WriteUnits units;
    private CollectionEntry users;

    @BeforeEach
    void open(@TempDir Path directory) {
        test = new TestMember(directory);
        test.insert(USERS, "{_id: 0}");
        units = test.member().writeUnits();
        users = units.catalog().get(USERS);
    }

    @AfterEach
    void close() {
        test.close();
    }

    private WriteUnit lockedUnit() {
        WriteUnit unit = units.begin();
        unit.locks().document(users.ident(), LOCKED, Optional.empty(), test.operation());
        return unit;
    }

    private void insert(WriteUnit unit, int id) {
        RawDocument document = TestMember.document("{_id: " + id + "}");
        unit.changes().insert(users, unit.primary().nextRecord(users), document, unit.keys(users, document), true);
    }

    private boolean isLocked() {
        try (WriteUnit other = units.begin()) {
            return !other.locks().tryDocument(users.ident(), LOCKED, Optional.empty());
        }
    }

    private long stored() {
        try (Snapshot snapshot = test.member().snapshot()) {
            return snapshot.totals(users).documents();
        }
    }

    @Test
    void closingWithoutACommitReleasesTheLocksAndWritesNothing() {
        try (WriteUnit unit = lockedUnit()) {
            insert(unit, 1);
            assertThat(isLocked()).isTrue();
        }
        assertThat(isLocked()).isFalse();
        assertThat(stored()).isOne();
    }

    @Test
    void aCommitOutlivesItsUnit() {
        PendingCommit commit;
        try (WriteUnit unit = lockedUnit()) {
            insert(unit, 1);
            commit = unit.commitAsync(test.operation());
        }
        commit.await(test.operation());
        assertThat(isLocked()).isFalse();
        assertThat(stored()).isEqualTo(2);
    }

    @Test
    void theLocksAreHeldUntilTheOutcomeIsKnown() {
        List<Boolean> appliedUnderLock = new ArrayList<>();
        try (WriteUnit unit = lockedUnit()) {
            insert(unit, 1);
            unit.commitChangesOf(unit, applied -> appliedUnderLock.add(applied && isLocked()), test.operation());
            assertThat(isLocked()).isFalse();
        }
        assertThat(appliedUnderLock).containsExactly(true);
    }

    @Test
    void anEmptyCommitReleasesTheLocksAndAddsNothingToTheLog() {
        long before = test.member().snapshots().time();
        try (WriteUnit unit = lockedUnit()) {
            insert(unit, 1);
            unit.discardChanges();
            unit.commit(test.operation());
            assertThat(isLocked()).isFalse();
        }
        assertThat(test.member().snapshots().time()).isEqualTo(before);
    }

    @Test
    void aRefusedCommitReleasesTheLocksAndInformsItsWriter() {
        List<String> seen = new ArrayList<>();
        BsonDocument large = new BsonDocument("msg", new BsonString("x".repeat(8 << 20)));
        try (WriteUnit unit = lockedUnit()) {
            for (long bytes = 0; bytes <= WriteLimits.WRITE_BYTES; bytes += 8 << 20) {
                unit.changes().noop(USERS, Optional.empty(), large);
            }
            unit.changes().completion().onApplied(() -> seen.add("applied"));
            unit.changes().completion().onRefused(() -> seen.add("refused"));
            assertThatThrownBy(() -> unit.commit(test.operation())).hasMessageContaining("in the replication log");
            assertThat(isLocked()).isFalse();
        }
        assertThat(seen).containsExactly("refused");
    }

    @Test
    void theSnapshotShowsLaterWritesButNotTheUnitsOwn() {
        try (WriteUnit unit = units.begin()) {
            insert(unit, 1);
            assertThat(unit.snapshot().totals(users).documents()).isOne();
            test.insert(USERS, "{_id: 2}");
            assertThat(unit.snapshot().totals(users).documents()).isEqualTo(2);
        }
    }
}
