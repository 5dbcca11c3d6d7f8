package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import org.bson.Document;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(SharedCluster.class)
class RetriedUpsertTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{findAndModify: 'c', query: {_id: {$in: [1, 2]}}, update: {$set: {n: 1}}, upsert: true}",
                "{update: 'c', updates: [{q: {_id: {$in: [1, 2]}}, u: {$set: {n: 1}}, upsert: true}]}"
            })
    void aRetryFindsTheDocumentWhoseShardKeyWasGenerated(String command, SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("retried_upsert");
        new Admin(shared.client()).run("{shardCollection: 'retried_upsert.c', key: {_id: 'hashed'}}");
        try (ClientSession session = shared.client().startSession()) {
            for (int write = 0; write < 40; write++) {
                long txnNumber = session.getServerSession().advanceTransactionNumber();
                for (int attempt = 0; attempt < 2; attempt++) {
                    database.runCommand(session, Document.parse(command).append("txnNumber", txnNumber));
                }
            }
            assertThat(database.getCollection("c").countDocuments()).isEqualTo(40);
        } finally {
            database.drop();
        }
    }
}
