package io.ostraka.acceptance.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import com.mongodb.client.model.changestream.FullDocumentBeforeChange;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads oplog entries that are stored several to a key. */
@Timeout(60)
class OplogRunTest {
    private static final int DOCUMENTS = 150;

    @TempDir
    Path folder;

    private static void write(MongoCollection<Document> things) {
        things.insertMany(IntStream.range(0, DOCUMENTS)
                .mapToObj(i -> new Document("_id", i).append("padding", "x".repeat(i == 70 ? 100_000 : 700)))
                .toList());
        things.updateMany(new Document(), Document.parse("{$set: {n: 1}}"));
        things.deleteMany(new Document());
    }

    @Test
    void aReaderStartsAtAnyEntryAndReadsInBothDirections() {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client()) {
            node.member().runMaintenance(); // Enables references to large records.
            write(client.getDatabase("d").getCollection("things"));
            client.getDatabase("d").getCollection("large").insertOne(new Document("padding", "x".repeat(100_000)));
            Document validation =
                    client.getDatabase("local").runCommand(Document.parse("{validate: 'oplog.rs', full: true}"));
            assertThat(validation).containsEntry("valid", true);
            assertThat(validation.get("nrecords", Number.class).longValue())
                    .isEqualTo(client.getDatabase("local")
                            .getCollection("oplog.rs")
                            .countDocuments())
                    .isPositive();
            try (Snapshot snapshot = node.member().snapshot()) {
                List<OplogRow> all = new ArrayList<>();
                long bytes = 0;
                int keys = 0;
                try (OplogReader reader = new OplogReader(snapshot, 0, 0)) {
                    for (Optional<OplogRow> row = reader.next(); row.isPresent(); row = reader.next()) {
                        all.add(row.get());
                        bytes += reader.bytes();
                        keys += Integer.signum(reader.bytes());
                    }
                }
                assertThat(all).hasSizeGreaterThan(3 * DOCUMENTS);
                assertThat(keys).isLessThan(DOCUMENTS / 3);
                try (var images = new OplogImages.Released(snapshot.store())) {
                    assertThat(bytes + images.bytesBefore(-1))
                            .isEqualTo(snapshot.oplogTotals().bytes());
                }
                for (OplogRow row : all) {
                    try (OplogReader reader = new OplogReader(snapshot, row.time(), row.number())) {
                        assertThat(reader.next()).contains(row);
                    }
                }
                try (OplogReader reader = OplogReader.backwards(snapshot, snapshot.time())) {
                    assertThat(Stream.generate(reader::next)
                                    .takeWhile(Optional::isPresent)
                                    .map(Optional::get)
                                    .toList())
                            .isEqualTo(all.reversed());
                }
                assertThat(all.stream()
                                .filter(row -> row.header().kind() == OplogRow.Kind.INSERT
                                        && row.header().namespace().toString().equals("d.things"))
                                .map(row -> row.header()
                                        .documentKey()
                                        .orElseThrow()
                                        .find("_id")
                                        .int32()))
                        .containsExactlyElementsOf(
                                IntStream.range(0, DOCUMENTS).boxed().toList());
            }
        }
    }

    @Test
    void aChangeStreamResumesInsideARun() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase database = client.getDatabase("d");
            database.runCommand(Document.parse("{create: 'things', changeStreamPreAndPostImages: {enabled: true}}"));
            MongoCollection<Document> things = database.getCollection("things");
            List<ChangeStreamDocument<Document>> events;
            try (var stream = things.watch()
                    .fullDocumentBeforeChange(FullDocumentBeforeChange.WHEN_AVAILABLE)
                    .cursor()) {
                write(things);
                events = Stream.generate(stream::next).limit(3 * DOCUMENTS).toList();
            }
            for (int i = 0; i < events.size(); i++) {
                assertThat(events.get(i).getOperationTypeString())
                        .isEqualTo(List.of("insert", "update", "delete").get(i / DOCUMENTS));
                assertThat(events.get(i).getDocumentKey().getInt32("_id").getValue())
                        .isEqualTo(i % DOCUMENTS);
                assertThat(events.get(i).getFullDocumentBeforeChange() != null).isEqualTo(i >= DOCUMENTS);
            }
            for (int i = 0; i < events.size() - 1; i += 23) {
                try (var stream = things.watch()
                        .resumeAfter(events.get(i).getResumeToken())
                        .cursor()) {
                    assertThat(stream.next().getResumeToken())
                            .isEqualTo(events.get(i + 1).getResumeToken());
                }
            }
        }
    }
}
