package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Updates;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LargeArrayTimeoutTest {
    @Test
    void comparingTwoLargeArraysIsInterrupted(@TempDir Path root) {
        List<Integer> values = IntStream.range(0, 60_000).boxed().toList();
        try (LocalMembers members = new LocalMembers()) {
            MongoDatabase database =
                    members.replicaSet(Kind.ALONE, root, 1).getFirst().client().getDatabase("d");
            database.getCollection("c").insertOne(new Document("a", values));
            database.runCommand(Document.parse("{create: 'v', validator: {a: {$all: " + values + "}}}"));
            for (String template : List.of(
                    "{insert: 'v', documents: [{a: VALUES}]}",
                    "{findAndModify: 'v', update: {a: VALUES}, upsert: true}",
                    "{find: 'c', filter: {a: {$all: VALUES}}}",
                    "{find: 'c', filter: {$jsonSchema: {properties: {a: {items: {enum: VALUES}}}}}}")) {
                Document command = Document.parse(template.replace("VALUES", values.toString()))
                        .append("maxTimeMS", 300);
                assertThatThrownBy(() -> database.runCommand(command), "%s", template)
                        .isInstanceOf(MongoExecutionTimeoutException.class);
            }
            // These two use a set, and so finish.
            var collection = database.getCollection("c");
            assertThat(collection
                            .updateOne(new Document(), Updates.addEachToSet("a", values))
                            .getModifiedCount())
                    .isZero();
            collection.updateOne(new Document(), Updates.pullAll("a", values));
            assertThat(collection.find().first()).containsEntry("a", List.of());
        }
    }
}
