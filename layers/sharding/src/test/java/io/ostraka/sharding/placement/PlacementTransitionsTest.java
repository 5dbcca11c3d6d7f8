package io.ostraka.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.placement.CriticalSection.Exit;
import io.ostraka.sharding.placement.LocalPlacement.Absent;
import io.ostraka.sharding.placement.PlacementChange.Adopt;
import io.ostraka.sharding.placement.PlacementChange.Demote;
import io.ostraka.sharding.placement.PlacementChange.Disown;
import io.ostraka.sharding.placement.PlacementChange.Drop;
import io.ostraka.sharding.placement.PlacementChange.Promote;
import io.ostraka.sharding.placement.PlacementChange.SetOwnership;
import io.ostraka.sharding.placement.PlacementChange.Store;
import io.ostraka.sharding.placement.PlacementEvent.BlockReads;
import io.ostraka.sharding.placement.PlacementEvent.BlockWrites;
import io.ostraka.sharding.placement.PlacementEvent.CommitResharding;
import io.ostraka.sharding.placement.PlacementEvent.DropLeftover;
import io.ostraka.sharding.placement.PlacementEvent.JoinDdl;
import io.ostraka.sharding.placement.PlacementEvent.Refresh;
import io.ostraka.sharding.placement.PlacementEvent.Release;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.MigrationDonorState;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.ReshardDonorDocument;
import io.ostraka.sharding.state.ReshardDonorState;
import io.ostraka.sharding.state.ReshardRecipientDocument;
import io.ostraka.sharding.state.StateDocument;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class PlacementTransitionsTest {
    private static final Namespace NAME = new Namespace("d", "c");
    private static final UUID ID = new UUID(0, 1);
    private static final UUID OTHER = new UUID(0, 2);
    private static final ShardId SELF = new ShardId("a");
    private static final ShardId PEER = new ShardId("b");
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final Generation GENERATION = new Generation(new ObjectId(new byte[12]), new BsonTimestamp(1, 1));
    private static final byte[] MIDDLE = KEY.bounds().encode(BsonDocument.parse("{k: 0}"));
    private static final KeyRange LOW = new KeyRange(KEY.lowest(), MIDDLE);
    private static final KeyRange HIGH = new KeyRange(MIDDLE, KEY.highest());
    private static final DocumentSum SUM = new DocumentSum(2, 20, 7);
    private static final Totals OWNED = new Totals(SUM, DocumentSum.NONE);
    private static final Totals ORPHANS = new Totals(SUM, SUM);
    private static final Ownership OWNS_LOW = Ownerships.tracked(table(ID, 1, SELF, PEER), SELF);
    private static final Ownership OWNS_NOTHING = Ownerships.tracked(table(ID, 1, PEER, PEER), SELF);
    private static final MigratedRange OUT = new MigratedRange(new UUID(1, 1), NAME, ID, LOW);
    private static final MigratedRange IN = new MigratedRange(new UUID(1, 2), NAME, ID, HIGH);
    private static final ReshardPlan PLAN = plan(new UUID(1, 3), ID, OTHER);
    private static final Holder.Ddl DDL = new Holder.Ddl(NAME, ID, KEY);
    private static final Holder MIGRATION = new Holder.Migration(OUT);
    private static final Holder RESHARDING = new Holder.Resharding(PLAN.id(), NAME, ID, 1);
    private static final Documents NONE = new Documents(List.of());

    /** The columns of the table. Untracked, Preparing, Owning and Stray have owned documents, and the others orphans. */
    private static final List<Shard> STATES = List.of(
            new Shard(Optional.empty(), Totals.ZERO, NONE),
            shard(NAME, Optional.empty(), OWNED),
            shard(NAME, Optional.of(Ownerships.reserved(KEY)), Totals.ZERO),
            shard(NAME, Optional.of(Ownerships.preparing(KEY)), OWNED),
            shard(NAME, Optional.of(OWNS_LOW), OWNED),
            shard(NAME, Optional.of(OWNS_NOTHING), ORPHANS).with(MigrationRecipientDocument.start(IN, 0)),
            shard(NAME, Optional.of(OWNS_NOTHING), ORPHANS),
            shard(NAME, Optional.of(OWNS_NOTHING), OWNED),
            shard(PLAN.hidden(), Optional.of(Ownerships.reshardingCopy(PLAN)), ORPHANS));

    /** A cell is the next state, "-" if the catalog entry stays the same, or "!" for a rejection. "+w" blocks writes, "+r" reads too. */
    private static final List<Row> TABLE = List.of(
            // Absent Untracked Reserved Preparing Owning Receiving Vacated Stray ReshardingCopy
            row(refresh(untracked(false), false), "- - - - Untracked - - Untracked -"),
            row(refresh(untracked(false), true), "- - Untracked Untracked Untracked - - Untracked -"),
            row(refresh(untracked(true), true), "- - Reserved+r Preparing+r Owning+r Receiving+r Vacated+r Stray+r -"),
            row(refresh(tracked(ID, 1, SELF, PEER), false), "- Owning Owning+w Owning+w - Owning Owning Owning -"),
            row(refresh(tracked(ID, 1, SELF, PEER), true), "- Owning Owning Owning - Owning Owning Owning -"),
            row(refresh(tracked(OTHER, 1, SELF, PEER), false), "- - - - - - - - -"),
            row(refresh(tracked(OTHER, 1, SELF, PEER), true), "- - Vacated Stray - - - - -"),
            row(commit(PLAN, new Absent()), "- Absent Absent Absent Absent Absent Absent Absent Absent"),
            row(new JoinDdl(DDL), "- Preparing+w - - - - - - -"),
            row(new BlockWrites(DDL), "! Preparing+w Preparing+w - ! ! ! ! !"),
            row(new BlockReads(DDL, SUM), "! ! ! ! ! ! ! ! !"),
            row(new Release(DDL, Exit.RETRY), "! - Untracked Untracked - - - - -"),
            row(new BlockWrites(MIGRATION), "- - - - Owning+w Receiving+w Vacated+w Stray+w -", donor("FOLLOWING")),
            row(new BlockReads(MIGRATION, SUM), "- - - - Owning+r Receiving+r Vacated+r Stray+r -", donor("BLOCKED")),
            row(new BlockReads(MIGRATION, SUM), "! ! ! ! ! ! ! ! !", donor("FOLLOWING")),
            row(new Release(MIGRATION, Exit.ABORT), "- - - - - - - - -", donor("BLOCKED")),
            row(
                    new BlockWrites(RESHARDING),
                    "- - - - Owning+w Receiving+w Vacated+w Stray+w -",
                    resharding("FOLLOWING", 0)),
            row(new BlockWrites(RESHARDING), "! ! ! ! ! ! ! ! !", resharding("FOLLOWING", 1)),
            row(
                    new BlockReads(RESHARDING, SUM),
                    "- - - - Owning+r Receiving+r Vacated+r Stray+r -",
                    resharding("BLOCKED", 1)),
            row(new BlockReads(RESHARDING, SUM), "! ! ! ! ! ! ! ! !", resharding("BLOCKED", 2)),
            row(new Release(RESHARDING, Exit.ABORT), "- - - - - - - - -", resharding("BLOCKED", 1)),
            row(drop(Leftover.ABANDONED), "- - - - - - Absent - -"),
            row(drop(Leftover.EMPTIED), "- - - - - - - - -"),
            row(drop(Leftover.RETAINED_ORPHANS), "- - - - - Absent Absent - -"),
            row(drop(Leftover.NAME_NEEDED_BY_MIGRATION), "- - - - - - - - -"),
            row(drop(Leftover.NAME_NEEDED_BY_DDL), "- - Absent - - - - - -"),
            row(drop(Leftover.RESHARDED), "- Absent Absent Absent Absent Absent Absent Absent -"),
            row(new DropLeftover(OTHER, Leftover.RESHARDED), "- - - - - - - - -"));

    @Test
    void theTableHasEveryStateEventAndReason() {
        assertThat(STATES.stream().<Class<?>>map(shard -> shard.state().getClass()))
                .containsExactlyInAnyOrderElementsOf(leaves(LocalPlacement.class));
        assertThat(TABLE.stream().<Class<?>>map(row -> row.event().getClass()))
                .hasSameElementsAs(leaves(PlacementEvent.class));
        assertThat(TABLE.stream().map(Row::event))
                .containsAll(
                        Stream.of(Leftover.values()).map(reason -> drop(reason)).toList());
    }

    @Test
    void everyEventInEveryState() {
        for (Row row : TABLE) {
            assertThat(outcomes(STATES.stream().map(shard -> shard.with(row.documents())), row.event()))
                    .as("%s", row)
                    .isEqualTo(row.expected());
        }
    }

    @Test
    void emptyCollectionsAreDroppedOnlyWhenUnused() {
        List<Shard> empty = STATES.stream()
                .map(shard -> new Shard(shard.entry(), Totals.ZERO, shard.documents()))
                .toList();
        assertThat(outcomes(empty.stream(), drop(Leftover.EMPTIED))).isEqualTo("- Absent - - - Absent Absent Absent -");
        assertThat(outcomes(empty.stream(), drop(Leftover.NAME_NEEDED_BY_MIGRATION)))
                .isEqualTo("- Absent - - - - - - -");
        assertThat(outcomes(empty.stream(), drop(Leftover.NAME_NEEDED_BY_DDL)))
                .isEqualTo("- Absent Absent Absent - Absent Absent Absent -");
    }

    @Test
    void aRefreshDropsOnlyAVacatedCopyThatIsNotTrackedOrBeingRenamed() {
        for (Shard shard : STATES) {
            boolean vacated = shard.state() instanceof LocalPlacement.Vacated;
            assertThat(Stream.of(
                                    untracked(false),
                                    tracked(OTHER, 1, PEER, PEER),
                                    untracked(true),
                                    tracked(ID, 1, PEER, PEER))
                            .map(reply -> PlacementTransitions.abandonedCopy(shard.state(), reply)
                                    .isPresent()))
                    .containsExactly(vacated, vacated, false, false);
        }
    }

    @Test
    void orphansBecomeOwnedOnlyThroughACommittedMove() {
        MigrationRecipientDocument pulling =
                MigrationRecipientDocument.start(IN, 0).withDocuments(SUM);
        MigrationRecipientDocument drained = pulling.withState(MigrationRecipientState.DRAINED);
        Refresh committed = refresh(tracked(ID, 2, PEER, SELF), false);
        for (Shard shard : STATES) {
            // No event of the table assigns the incoming range to this shard.
            for (Row row : TABLE) {
                Shard before = shard.with(row.documents()).with(drained);
                if (!outcome(before, row.event()).equals("!")) {
                    List<PlacementChange> changes = before.apply(row.event());
                    assertThat(changes).noneMatch(change -> change instanceof Adopt || change instanceof Promote);
                    if (before.state().holdsOnlyOrphans()) {
                        assertThat(changes).doesNotContain(new SetOwnership(Optional.empty()));
                    }
                }
            }
            assertThat(shard.with(pulling).apply(committed)).noneMatch(Adopt.class::isInstance);
        }
        assertThat(shard(NAME, Optional.of(OWNS_NOTHING), ORPHANS).with(drained).apply(committed))
                .containsExactly(
                        new Store(drained.withState(MigrationRecipientState.RECEIVED)),
                        new Adopt(SUM),
                        new SetOwnership(Ownerships.tracked(table(ID, 2, PEER, SELF), SELF)));
    }

    @Test
    void anOwnerHidesItsOrphansUntilADropReachesIt() {
        Totals withOrphans = new Totals(SUM.plus(SUM), SUM);
        Ownership ownsAll = Ownerships.tracked(table(ID, 1, SELF, SELF), SELF);
        for (boolean endsDdl : List.of(false, true)) {
            Refresh dropped = refresh(untracked(false), endsDdl);
            assertThat(shard(NAME, Optional.of(OWNS_LOW), withOrphans).apply(dropped))
                    .isEmpty();
            // The owner of every key has no orphans, so a wrong counter must not make its collection unreachable.
            assertThat(shard(NAME, Optional.of(ownsAll), withOrphans).apply(dropped))
                    .containsExactly(new SetOwnership(Optional.empty()));
        }
    }

    @Test
    void aCommittedMigrationOrphansTheRangeAndEndsItsCriticalSection() {
        MigrationDonorDocument donor = donor("COMMITTING");
        Shard shard = owning(OWNS_LOW.commit(LOW)).with(donor);
        for (boolean endsDdl : List.of(false, true)) {
            Refresh refresh = refresh(tracked(ID, 2, PEER, PEER), endsDdl);
            assertThat(shard.apply(refresh))
                    .containsExactly(
                            new Store(donor("GIVEN")),
                            new Disown(SUM),
                            new Store(RangeDeletionTask.ofDonor(donor, refresh.cleanup())),
                            new SetOwnership(OWNS_NOTHING));
        }
    }

    @Test
    void noHolderReleasesAnothersBlock() {
        KeyRange all = Ownerships.allKeys(KEY);
        Shard both = owning(OWNS_LOW.commit(LOW).block(all)).with(donor("COMMITTING"), resharding("BLOCKED", 1));
        assertThat(both.apply(new Release(MIGRATION, Exit.ABORT))).contains(new SetOwnership(OWNS_LOW.block(all)));
        assertThat(both.apply(new Release(RESHARDING, Exit.ABORT))).contains(new SetOwnership(OWNS_LOW.commit(LOW)));
        assertThat(outcome(both, new Release(DDL, Exit.ABORT))).isEqualTo("-");
        assertThat(outcome(both, refresh(tracked(ID, 1, SELF, PEER), true))).isEqualTo("-");

        Shard renaming = owning(OWNS_LOW.commit(all)).with(donor("FOLLOWING"), resharding("FOLLOWING", 0));
        assertThat(outcome(renaming, new Release(MIGRATION, Exit.ABORT))).isEqualTo("-");
        assertThat(outcome(renaming, new Release(RESHARDING, Exit.ABORT))).isEqualTo("-");

        Shard laterAttempt = owning(OWNS_LOW.block(all)).with(resharding("BLOCKED", 2));
        assertThat(laterAttempt.apply(new Release(RESHARDING, Exit.RETRY))).isEmpty();
        Shard preparing = shard(NAME, Optional.of(Ownerships.preparing(KEY)), OWNED);
        assertThat(preparing.apply(new Release(new Holder.Ddl(NAME, OTHER, KEY), Exit.RETRY)))
                .isEmpty();
    }

    @Test
    void anExpiredAttemptIsReleasedOnlyUntilItBlocksReads() {
        Release migration = new Release(MIGRATION, Exit.EXPIRED);
        Release resharding = new Release(RESHARDING, Exit.EXPIRED);
        KeyRange all = Ownerships.allKeys(KEY);
        assertThat(owning(OWNS_LOW.block(LOW)).with(donor("BLOCKED")).apply(migration))
                .containsExactly(new SetOwnership(OWNS_LOW), new Store(donor("FOLLOWING")));
        assertThat(owning(OWNS_LOW.block(all)).with(resharding("BLOCKED", 1)).apply(resharding))
                .containsExactly(new SetOwnership(OWNS_LOW), new Store(resharding("FOLLOWING", 1)));
        assertThat(owning(OWNS_LOW.commit(LOW)).with(donor("COMMITTING")).apply(migration))
                .isEmpty();
        assertThat(owning(OWNS_LOW.commit(all))
                        .with(resharding("COMMITTING", 1))
                        .apply(resharding))
                .isEmpty();
    }

    @Test
    void aReversibleReshardingSwapsTheCollectionsAndStartsTheRevert() {
        ReshardPlan back = plan(new UUID(1, 4), OTHER, new UUID(0, 3));
        ReshardPlan plan = PLAN.withReversal(new ReshardPlan.Reversal(back, 60));
        LocalPlacement copy = new LocalPlacement.ReshardingCopy(
                CollectionEntry.fresh(3, 4, plan.hidden(), OTHER, new BsonDocument()), ORPHANS);
        assertThat(owning(OWNS_LOW).apply(commit(plan, copy)))
                .startsWith(
                        new Demote(back.hidden(), back.newUuid(), Ownerships.reshardingCopy(back)),
                        new Store(new ReshardRecipientDocument(back)),
                        new Promote(
                                plan.hidden(),
                                Ownerships.tracked(plan.table(), SELF).withRetainedKey(Optional.of(KEY))),
                        new Store(ReshardDonorDocument.start(back, 5)));
    }

    @Test
    void aReshardingKeepsARecreatedOrAlreadySwappedCollection() {
        assertThat(owning(OWNS_LOW).apply(commit(plan(PLAN.id(), new UUID(0, 9), OTHER), new Absent())))
                .isEmpty();
        assertThat(owning(OWNS_LOW).apply(commit(plan(PLAN.id(), OTHER, ID), new Absent())))
                .isEmpty();
    }

    private record Row(PlacementEvent event, String expected, List<StateDocument> documents) {}

    private record Documents(List<StateDocument> all) implements StateDocuments {
        private <T> List<T> of(Class<T> type) {
            return all.stream().filter(type::isInstance).map(type::cast).toList();
        }

        @Override
        public List<MigrationDonorDocument> migrationDonors() {
            return of(MigrationDonorDocument.class);
        }

        @Override
        public List<MigrationRecipientDocument> migrationRecipients() {
            return of(MigrationRecipientDocument.class);
        }

        @Override
        public List<ReshardDonorDocument> reshardDonors() {
            return of(ReshardDonorDocument.class);
        }
    }

    private record Shard(Optional<CollectionEntry> entry, Totals totals, Documents documents) {
        Shard with(StateDocument... more) {
            return with(List.of(more));
        }

        Shard with(List<StateDocument> more) {
            return new Shard(
                    entry,
                    totals,
                    new Documents(Stream.concat(documents.all().stream(), more.stream())
                            .toList()));
        }

        LocalPlacement state() {
            return entry.<LocalPlacement>map(found -> PlacementTransitions.stateOf(found, totals, documents))
                    .orElseGet(Absent::new);
        }

        List<PlacementChange> apply(PlacementEvent event) {
            return PlacementTransitions.apply(state(), documents, event);
        }
    }

    private static String outcomes(Stream<Shard> shards, PlacementEvent event) {
        return shards.map(shard -> outcome(shard, event)).collect(Collectors.joining(" "));
    }

    private static String outcome(Shard before, PlacementEvent event) {
        Optional<CollectionEntry> entry = before.entry();
        try {
            for (PlacementChange change : before.apply(event)) {
                if (change instanceof SetOwnership(var ownership)) {
                    entry = Optional.of(entry.orElseThrow().withOwnership(ownership));
                } else if (change instanceof Drop) {
                    entry = Optional.empty();
                }
            }
        } catch (CommandException rejected) {
            return "!";
        }
        if (entry.equals(before.entry())) {
            return "-";
        }
        return new Shard(entry, before.totals(), before.documents())
                        .state()
                        .getClass()
                        .getSimpleName()
                + entry.flatMap(CollectionEntry::ownership)
                        .filter(owned -> !owned.blocked().isEmpty())
                        .map(owned -> owned.committing().isEmpty() ? "+w" : "+r")
                        .orElse("");
    }

    private static Set<Class<?>> leaves(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses())
                        .flatMap(each -> leaves(each).stream())
                        .collect(Collectors.toSet())
                : Set.of(type);
    }

    private static Row row(PlacementEvent event, String expected, StateDocument... documents) {
        return new Row(event, expected, List.of(documents));
    }

    private static Shard shard(Namespace name, Optional<Ownership> ownership, Totals totals) {
        return new Shard(
                Optional.of(CollectionEntry.fresh(1, 2, name, ID, new BsonDocument())
                        .withOwnership(ownership)),
                totals,
                NONE);
    }

    private static Shard owning(Ownership ownership) {
        return shard(NAME, Optional.of(ownership), OWNED);
    }

    private static MigrationDonorDocument donor(String state) {
        return new MigrationDonorDocument(OUT, SUM, MigrationDonorState.valueOf(state), 0, Optional.empty());
    }

    private static ReshardDonorDocument resharding(String state, int attempt) {
        return new ReshardDonorDocument(PLAN.id(), NAME, PLAN.toBson(), ReshardDonorState.valueOf(state), attempt, 0);
    }

    private static DropLeftover drop(Leftover reason) {
        return new DropLeftover(ID, reason);
    }

    private static CommitResharding commit(ReshardPlan plan, LocalPlacement copy) {
        return new CommitResharding(plan, plan.table(), SELF, copy, 5);
    }

    private static Refresh refresh(RoutingReply routing, boolean endsDdl) {
        return new Refresh(routing, SELF, endsDdl, new RangeDeletionTask.Schedule(1, OptionalLong.of(2)));
    }

    private static RoutingReply untracked(boolean renaming) {
        return RoutingReply.parse(
                NAME, BsonDocument.parse("{tracked: false, renaming: " + renaming + "}"), Optional.empty());
    }

    private static RoutingReply tracked(UUID collection, int major, ShardId low, ShardId high) {
        return new RoutingReply(
                Optional.empty(),
                Optional.of(table(collection, major, low, high)),
                false,
                Optional.empty(),
                Set.of(),
                Optional.empty(),
                0,
                OptionalLong.empty(),
                false);
    }

    private static RoutingTable table(UUID collection, int major, ShardId low, ShardId high) {
        long version = (long) major << 32;
        return RoutingTable.of(
                new RoutingTable.Head(NAME, collection, KEY, false, true, GENERATION),
                List.of(new Chunk(LOW, low, version), new Chunk(HIGH, high, version + 1)));
    }

    private static ReshardPlan plan(UUID id, UUID from, UUID to) {
        return new ReshardPlan(
                id,
                NAME,
                from,
                GENERATION,
                KEY,
                to,
                new Generation(GENERATION.epoch(), new BsonTimestamp(2, 2)),
                List.of(new ReshardPlan.Part(KEY.bounds().min(), KEY.bounds().max(), SELF)),
                List.of(),
                true,
                0,
                ReshardPlan.Purpose.RESHARD,
                false,
                Optional.empty());
    }
}
