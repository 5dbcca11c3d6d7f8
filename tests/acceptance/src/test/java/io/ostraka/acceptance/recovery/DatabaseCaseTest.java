package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Databases that only an open transaction has created on a member. */
@NullMarked
class DatabaseCaseTest {
    @Test
    void aTransactionReservesTheSpellingOfItsDatabaseUntilItEnds(@TempDir Path directory) {
        try (LocalMembers members = new LocalMembers()) {
            MongoClient client = members.startAlone(directory).client();
            try (ClientSession first = client.startSession();
                    ClientSession second = client.startSession()) {
                first.startTransaction();
                insert(client, first, "shop", "a");
                differsInCase(() -> insert(client, first, "SHOP", "a"));
                first.abortTransaction();

                first.startTransaction();
                insert(client, first, "SHOP", "a");
                differsInCase(() -> insert(client, second, "shop", "b"));
                second.startTransaction();
                differsInCase(() -> insert(client, second, "Shop", "b"));
                second.abortTransaction();
                insert(client, second, "SHOP", "b");
                first.commitTransaction();
                assertThat(client.listDatabaseNames())
                        .filteredOn("shop"::equalsIgnoreCase)
                        .containsExactly("SHOP");

                client.getDatabase("SHOP").drop();
                insert(client, first, "shop", "a");
            }
        }
    }

    private static void insert(MongoClient client, ClientSession session, String database, String collection) {
        client.getDatabase(database).getCollection(collection).insertOne(session, new Document());
    }

    private static void differsInCase(Runnable write) {
        assertThatThrownBy(write::run)
                .isInstanceOfSatisfying(
                        MongoException.class,
                        e -> assertThat(e.getCode()).isEqualTo(ErrorCode.DATABASE_DIFFER_CASE.number()));
    }
}
