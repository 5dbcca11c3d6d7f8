package io.ostraka.acceptance.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.reference.DocumentedDifferences;
import io.ostraka.acceptance.reference.ReferenceServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Runs the spec files against MongoDB, which shows that their expected values are MongoDB's. */
@Tag("reference")
class ReferenceSpecTest {
    private static ReferenceServers servers;

    @BeforeAll
    static void start(@TempDir Path directory) {
        servers = new ReferenceServers(directory);
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    @TestFactory
    Stream<DynamicTest> mongodbAgrees() {
        return SpecPage.all().stream()
                .filter(page -> !page.differences().containsKey(0))
                .map(page -> DynamicTest.dynamicTest(page.name(), () -> {
                    boolean sharded = page.shapes() == SpecPage.Shapes.CLUSTER;
                    try (MongoClient client = MongoClients.create(servers.mongodb(sharded))) {
                        if (sharded) { // The files assume the chunk size of SharedCluster.
                            client.getDatabase("config")
                                    .runCommand(
                                            Document.parse(
                                                    "{update: 'settings', updates: [{q: {_id: 'chunksize'}, u: {$set: {value: 1}}, upsert: true}]}"));
                        }
                        new SpecRun(page, client, sharded)
                                .run(page.differences().keySet());
                    }
                }));
    }

    @Test
    void markersNameDocumentedDifferences() throws IOException {
        Set<String> subjects = new TreeSet<>();
        SpecPage.all().forEach(page -> subjects.addAll(page.differences().values()));
        subjects.removeAll(DocumentedDifferences.subjects());
        assertThat(subjects)
                .as("subjects missing from docs/reference/differences-in-detail.md")
                .isEmpty();
    }
}
