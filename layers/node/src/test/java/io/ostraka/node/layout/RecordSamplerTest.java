package io.ostraka.node.layout;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.WriteUnit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordSamplerTest {
    private static final Namespace THINGS = new Namespace("test", "things");
    private static final int INSERTED = 5_000;

    @TempDir
    private Path directory;

    @Test
    void recordsAfterGapsAreNotFavored() {
        // Half of the remaining records follow a gap.
        List<Integer> sample = sample(200, id -> id < 500 || id % 9 == 0);
        assertThat(sample).hasSize(200);
        assertThat(sample.stream().filter(id -> id < 500).count()).isBetween(80L, 120L);
    }

    @Test
    void theSampleIsFullAfterTheOldestRecordsWereDeleted() {
        assertThat(sample(40, id -> id >= INSERTED - 80)).hasSize(40).doesNotHaveDuplicates();
    }

    @Test
    void theSampleIsFullIfFewNumbersHaveARecord() {
        assertThat(sample(40, id -> id % 60 == 0)).hasSize(40).doesNotHaveDuplicates();
    }

    private List<Integer> sample(int count, IntPredicate remains) {
        try (TestMember test = new TestMember(directory)) {
            List<RawDocument> documents = IntStream.range(0, INSERTED)
                    .mapToObj(id -> TestMember.document("{_id: " + id + "}"))
                    .toList();
            assertThat(test.member()
                            .inserter()
                            .insert(THINGS, documents, true, test.operation())
                            .errors())
                    .isEmpty();
            CollectionEntry entry = test.member().snapshots().catalog().get(THINGS);
            try (WriteUnit unit = test.member().writeUnits().begin()) {
                try (RecordCursor records = unit.snapshot().stored(entry).scan()) {
                    while (records.next()) {
                        RawDocument document = records.document();
                        if (!remains.test(idOf(document))) {
                            unit.changes().delete(entry, records.id(), document, unit.keys(entry, document), true);
                        }
                    }
                }
                unit.commit(test.operation());
            }
            List<Integer> sample = new ArrayList<>();
            try (Snapshot snapshot = test.member().snapshot()) {
                snapshot.stored(entry)
                        .sampler()
                        .draw(count, new Random(1)::nextLong, document -> sample.add(idOf(document)));
            }
            return sample;
        }
    }

    private static int idOf(RawDocument document) {
        return document.get("_id").asInt32().getValue();
    }
}
