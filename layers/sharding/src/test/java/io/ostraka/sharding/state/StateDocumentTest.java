package io.ostraka.sharding.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.change.DocumentSum;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** The expected documents are those of release 0.5.0, with their field order and types. */
class StateDocumentTest {
    private static final MigratedRange MIGRATION = new MigratedRange(
            new UUID(0, 1), new Namespace("d", "c"), new UUID(0, 2), new KeyRange(new byte[] {1}, new byte[] {2}));
    private static final String ID = "UUID('00000000-0000-0000-0000-000000000001')";
    private static final String COLLECTION = "UUID('00000000-0000-0000-0000-000000000002')";
    private static final String SUBJECT =
            "_id: " + ID + ", ns: 'd.c', uuid: " + COLLECTION + ", min: BinData(0, 'AQ=='), max: BinData(0, 'Ag==')";
    private static final DocumentSum SUM = new DocumentSum(3, 4, 5);
    private static final String SUM_FIELDS = "documents: NumberLong(3), bytes: NumberLong(4), hashes: NumberLong(5)";
    private static final String BOUNDS = "range: {min: {k: 1}, max: {k: 2}}";
    private static final MigrationDonorDocument DONOR =
            MigrationDonorDocument.start(MIGRATION, BsonDocument.parse("{k: 1}"), BsonDocument.parse("{k: 2}"), 7);
    private static final MigrationRecipientDocument RECIPIENT = MigrationRecipientDocument.start(MIGRATION, 7);
    private static final ReshardDonorDocument RESHARDING = new ReshardDonorDocument(
            MIGRATION.id(), MIGRATION.namespace(), BsonDocument.parse("{a: 1}"), ReshardDonorState.FOLLOWING, 0, 7);

    private static <T extends StateDocument> void assertStoredAs(
            T document, Function<BsonDocument, T> parser, String... fields) {
        BsonDocument expected = BsonDocument.parse("{" + String.join(", ", fields) + "}");
        assertThat(List.copyOf(document.toBson().entrySet())).isEqualTo(List.copyOf(expected.entrySet()));
        assertThat(parser.apply(expected)).isEqualTo(document);
    }

    @Test
    void migrationDonorsKeepTheirFormat() {
        assertStoredAs(
                DONOR.withState(MigrationDonorState.BLOCKED).withDocuments(SUM),
                MigrationDonorDocument::parse,
                SUBJECT,
                SUM_FIELDS,
                "state: 'BLOCKED', t0: NumberLong(7)",
                BOUNDS);
    }

    @Test
    void largeBoundsAreStoredOnlyOnce() {
        MigratedRange large = new MigratedRange(
                MIGRATION.id(),
                MIGRATION.namespace(),
                MIGRATION.collection(),
                new KeyRange(new byte[1 << 20], new byte[] {1}));
        assertThat(MigrationDonorDocument.start(large, new BsonDocument(), new BsonDocument(), 7)
                        .toBson())
                .doesNotContainKey("range");
    }

    @Test
    void migrationRecipientsKeepTheirFormat() {
        MigrationRecipientDocument counted = RECIPIENT.withDocuments(SUM);
        assertStoredAs(
                counted,
                MigrationRecipientDocument::parse,
                SUBJECT,
                SUM_FIELDS,
                "state: 'PULLING', cloned: false, upTo: NumberLong(7)");
        assertStoredAs(
                counted.withPosition(new CopyPosition(Optional.of(new BsonBinary(new byte[] {1})), true, 8, 2)),
                MigrationRecipientDocument::parse,
                SUBJECT,
                SUM_FIELDS,
                "state: 'PULLING', cloned: true, upTo: NumberLong(8), after: BinData(0, 'AQ=='), skip: 2");
    }

    @Test
    void rangeDeletionsKeepTheirFormat() {
        String common = "nss: 'd.c', collectionUuid: " + COLLECTION + ", notBefore: {$date: 9}";
        assertStoredAs(
                RangeDeletionTask.ofDonor(DONOR, new RangeDeletionTask.Schedule(9, OptionalLong.empty())),
                RangeDeletionTask::parse,
                SUBJECT,
                BOUNDS,
                common,
                "migrationStart: Timestamp(0, 7)");
        RangeDeletionTask retained = RangeDeletionTask.ofDonor(
                DONOR.withDocuments(SUM), new RangeDeletionTask.Schedule(9, OptionalLong.of(6)));
        assertStoredAs(
                retained,
                RangeDeletionTask::parse,
                SUBJECT,
                BOUNDS,
                common,
                SUM_FIELDS,
                "notBeforeHistoryStart: Timestamp(0, 6), migrationStart: Timestamp(0, 7)");
        assertThat(retained.isRetainedBy(5)).isTrue();
        assertThat(retained.isRetainedBy(6)).isFalse();
    }

    @Test
    void rangeDeletionsOfEarlierReleasesAreRead() {
        assertThat(RangeDeletionTask.parse(BsonDocument.parse("{" + SUBJECT + ", notBefore: {$date: 9}}")))
                .isEqualTo(new RangeDeletionTask(MIGRATION, Optional.empty(), 9, Optional.empty(), 0));
    }

    @Test
    void reshardingDonorsKeepTheirFormatAndTheirStoredPlan() {
        assertStoredAs(
                RESHARDING.withState(ReshardDonorState.BLOCKED, 2).withStartTime(8),
                ReshardDonorDocument::parse,
                "_id: " + ID,
                "ns: 'd.c', plan: {a: 1}, state: 'BLOCKED', attempt: 2, t0: NumberLong(8)");
    }

    @Test
    void allowsRetriesAndRecovery() {
        MigrationDonorDocument aborted = DONOR.withState(MigrationDonorState.ABORTED);
        assertThat(aborted.withState(MigrationDonorState.ABORTED)).isEqualTo(aborted);
        assertThat(committing().withState(MigrationDonorState.FOLLOWING)).isEqualTo(DONOR);
        assertThat(RECIPIENT.withState(MigrationRecipientState.DRAINED).withState(MigrationRecipientState.PULLING))
                .isEqualTo(RECIPIENT);
        ReshardDonorDocument blocked = RESHARDING.withState(ReshardDonorState.BLOCKED, 1);
        assertThat(blocked.withState(ReshardDonorState.COMMITTING, 1).withState(ReshardDonorState.BLOCKED, 1))
                .isEqualTo(blocked);
    }

    @Test
    void rejectsSkippingTheCriticalSectionOrUndoingACommit() {
        assertThatThrownBy(() -> DONOR.withState(MigrationDonorState.COMMITTING))
                .hasMessageContaining("from FOLLOWING to COMMITTING");
        assertThatThrownBy(
                        () -> committing().withState(MigrationDonorState.GIVEN).withState(MigrationDonorState.ABORTED))
                .hasMessageContaining("from GIVEN to ABORTED");
        assertThatThrownBy(() -> RECIPIENT.withState(MigrationRecipientState.RECEIVED))
                .hasMessageContaining("from PULLING to RECEIVED");
        assertThatThrownBy(() -> RESHARDING.withState(ReshardDonorState.COMMITTING, 1))
                .hasMessageContaining("from FOLLOWING to COMMITTING");
    }

    private static MigrationDonorDocument committing() {
        return DONOR.withState(MigrationDonorState.BLOCKED).withState(MigrationDonorState.COMMITTING);
    }
}
