package io.ostraka.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.MemberSettings;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.query.search.SearchIndexStatus;
import io.ostraka.replicaset.SetOpening;
import io.ostraka.replication.ReplicationLimits;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.Stamp;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stalls index builds by holding the lock for large documents, as the build of another index would. */
@NullMarked
@Tag("long")
class LuceneSearchTest {
    private static final Namespace NAMESPACE = new Namespace("d", "c");
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{_id: 1}"));
    private static final int LARGE_BYTES = 300_000;

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Member member;
    private final SearchParts parts;
    private LuceneSearch search;

    LuceneSearchTest(@TempDir Path directory) {
        member = Member.open(
                new MemberSettings(
                        directory,
                        "0.1.0",
                        "rs",
                        () -> "localhost:27017",
                        resources,
                        ReplicationLimits.DEFAULT,
                        OplogTruncator.Limits.DEFAULT,
                        PlacementGuard.OPEN,
                        SetOpening.ALONE,
                        FormatRaise.Consent.NONE,
                        Clock.SYSTEM,
                        Ids.system()),
                () -> Stamp.fresh("0.1.0", new UUID(1, 1), new UUID(2, 2)));
        parts = new SearchParts(
                directory.resolve("search"),
                member.snapshots(),
                member::truncate,
                (_, _) -> DocumentStream.of(List.of()),
                member.diskMonitor(),
                member.taskRunner(),
                Clock.SYSTEM);
        search = new LuceneSearch(parts);
        member.snapshots().useSearch(search);
    }

    @AfterEach
    void close() {
        search.close();
        member.close();
        resources.close();
    }

    @Test
    void onlyLargeDocumentsAreIndexedOneAtATime() {
        synchronized (RecordWriter.LARGE_DOCUMENTS) {
            insert(100);
            awaitReady(define(0));
            insert(LARGE_BYTES);
            assertThat(status(define(1)).phase()).isEqualTo(SearchIndexStatus.Phase.PENDING);
            await(() -> Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                    .anyMatch(thread -> thread.getLockInfo() != null
                            && thread.getLockInfo().getIdentityHashCode()
                                    == System.identityHashCode(RecordWriter.LARGE_DOCUMENTS)));
        }
    }

    @Test
    void onlyARecipientWithoutChunksWaitsForAnUpdatedDefinition() {
        insert(LARGE_BYTES);
        awaitReady(define(0));
        SearchIndexSpec updated;
        synchronized (RecordWriter.LARGE_DOCUMENTS) {
            updated = define(1);
            receiveWithoutWaiting(KeyRanges.of(List.of(new KeyRange(KEY.lowest(), KEY.highest()))));
            assertThatThrownBy(() -> receiveWithoutWaiting(KeyRanges.NONE)).isInstanceOf(CancellationException.class);
        }
        awaitReady(updated);
        receiveWithoutWaiting(KeyRanges.NONE);
    }

    @Test
    void theOldDefinitionAnswersAfterARestartDuringAnUpdate() {
        insert(LARGE_BYTES);
        awaitReady(define(0));
        search.close();
        SearchIndexSpec updated = define(1);
        search = new LuceneSearch(parts);
        synchronized (RecordWriter.LARGE_DOCUMENTS) {
            await(() -> status(updated).queryable());
            assertThat(status(updated).phase()).isEqualTo(SearchIndexStatus.Phase.PENDING);
        }
        awaitReady(updated);
    }

    /** Throws CancellationException if the first attempt finds no usable index. */
    private void receiveWithoutWaiting(KeyRanges owned) {
        AtomicInteger attempts = new AtomicInteger();
        search.awaitIndexed(
                collection().withOwnership(Optional.of(Ownership.of(KEY, PlacementVersion.UNTRACKED, owned))), () -> {
                    if (attempts.incrementAndGet() > 1) {
                        throw new CancellationException();
                    }
                });
    }

    private void insert(int bytes) {
        RawDocument document = RawDocument.of(new BsonDocument("text", new BsonString(" ".repeat(bytes))));
        assertThat(member.inserter()
                        .insert(NAMESPACE, List.of(document), true, operation())
                        .errors())
                .isEmpty();
    }

    private SearchIndexSpec define(int version) {
        SearchIndexSpec spec = new SearchIndexSpec(
                "id",
                "default",
                SearchIndexSpec.TEXT,
                BsonDocument.parse("{mappings: {dynamic: true}}"),
                version,
                Optional.empty());
        CollectionEntry entry = collection();
        var _ = member.collections().change(NAMESPACE, operation(), (unit, _) -> {
            unit.changes()
                    .catalog(new CatalogChange.SetOptions(
                            entry.ident(), SearchIndexSpec.replaceIn(entry.options(), List.of(spec))));
            return true;
        });
        return spec;
    }

    private CollectionEntry collection() {
        return member.snapshots().catalog().get(NAMESPACE);
    }

    private Operation operation() {
        return member.internal("test", Deadline.in(Clock.SYSTEM, 60_000));
    }

    private SearchIndexStatus status(SearchIndexSpec spec) {
        return search.status(collection(), spec);
    }

    private void awaitReady(SearchIndexSpec spec) {
        await(() -> status(spec).phase() == SearchIndexStatus.Phase.READY);
    }

    private void await(BooleanSupplier condition) {
        Operation waiting = operation();
        while (!condition.getAsBoolean()) {
            waiting.checkAlive();
            Clock.SYSTEM.pause(10_000_000);
        }
    }
}
