package io.ostraka.acceptance.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoWriteConcernException;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Awaiting;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members that are to lead before others, that clients do not see, and that do not vote. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KindsOfMembersTest {
    @TempDir
    Path folder;

    private static MongoCollection<Document> things(MongoClient client) {
        return client.getDatabase("d").getCollection("things");
    }

    private static Document member(Members members, int number) {
        return new Document("_id", number).append("host", members.host(number));
    }

    private static void initiate(Members members, Document... all) {
        try (MongoClient client = members.direct(0)) {
            client.getDatabase("admin")
                    .runCommand(new Document(
                            "replSetInitiate", new Document("_id", Members.SET).append("members", List.of(all))));
        }
    }

    private static Document hello(Members members, int number) {
        try (MongoClient client = members.direct(number)) {
            return client.getDatabase("admin").runCommand(new Document("hello", 1));
        }
    }

    @Test
    @Tag("long")
    void theMemberOfTheHighestPriorityLeadsWheneverItCan() {
        try (Members members = new Members(folder, 3)) {
            initiate(
                    members,
                    member(members, 0).append("priority", 0.4),
                    member(members, 1),
                    member(members, 2).append("priority", 0.4));
            Awaiting.await(() -> members.process(1).member().isLeader());
            try (MongoClient client = members.client("")) {
                things(client).insertOne(new Document("_id", 1));
                members.stop(1);
                things(client).insertOne(new Document("_id", 2));
                members.restart(1);
                Awaiting.await(() -> members.process(1).member().isLeader());
                things(client).insertOne(new Document("_id", 3));
                assertThat(things(client).countDocuments()).isEqualTo(3);
            }
        }
    }

    @Test
    @Tag("long")
    void theMemberOfTheHighestPriorityStepsDownForAWhile() {
        try (Members members = new Members(folder, 3)) {
            initiate(members, member(members, 0), member(members, 1).append("priority", 3), member(members, 2));
            Awaiting.await(() -> members.process(1).member().isLeader());
            try (MongoClient client = members.client("");
                    MongoClient highest = members.direct(1)) {
                highest.getDatabase("admin").runCommand(new Document("replSetStepDown", 3600));
                int next = members.primary();
                assertThat(next).isNotEqualTo(1);
                // While its task looks again and again whether the group is as configured.
                for (int i = 0; i < 500; i++) {
                    things(client).insertOne(new Document("_id", i));
                    assertThat(members.process(next).member().isLeader()).isTrue();
                }
                highest.getDatabase("admin").runCommand(new Document("replSetFreeze", 0));
                Awaiting.await(() -> members.process(1).member().isLeader());
                assertThat(things(client).countDocuments()).isEqualTo(500);
            }
        }
    }

    @Test
    void aHiddenMemberVotesAndHoldsTheDataAndIsNotShown() {
        try (Members members = new Members(folder, 3)) {
            initiate(
                    members,
                    member(members, 0),
                    member(members, 1),
                    member(members, 2).append("priority", 0).append("hidden", true));
            Awaiting.await(() -> hello(members, 2).getBoolean("secondary"));
            for (int i = 0; i < 3; i++) {
                assertThat(hello(members, i).getList("hosts", String.class))
                        .containsExactlyInAnyOrder(members.host(0), members.host(1));
                assertThat(hello(members, i)).doesNotContainKey("passives");
            }
            assertThat(hello(members, 2)).containsEntry("hidden", true);
            int primary = members.primary();
            assertThat(primary).isNotEqualTo(2);
            members.stop(primary);
            try (MongoClient client = members.direct(1 - primary)) {
                // Its vote makes the other one the primary, and its copy the majority.
                Awaiting.await(() -> members.process(1 - primary).member().isLeader());
                things(client).withWriteConcern(WriteConcern.MAJORITY).insertOne(new Document("_id", 1));
            }
            members.restart(primary);
        }
    }

    @Test
    void aMemberWithPriorityZeroIsNotPrimaryEvenWithoutASuccessor() {
        try (Members members = new Members(folder, 2);
                MongoClient client = members.direct(0)) {
            List<Document> passive = List.of(member(members, 0).append("priority", 0), member(members, 1));
            assertThatThrownBy(() -> initiate(members, passive.getFirst(), passive.getLast()))
                    .hasMessageContaining("is not electable");
            initiate(members, member(members, 0), member(members, 1).append("priority", 0));
            try (MongoClient other = members.direct(1)) {
                other.getDatabase("admin").runCommand(new Document("replSetFreeze", 600));
                client.getDatabase("admin")
                        .runCommand(new Document(
                                "replSetReconfig",
                                new Document("_id", Members.SET)
                                        .append("version", 2)
                                        .append("members", passive)));
                assertThat(hello(members, 0)).containsEntry("isWritablePrimary", false);
                Awaiting.await(() -> isInterimLeader(members, 0) || isInterimLeader(members, 1));
                assertThatThrownBy(() -> client.getDatabase("d")
                                .runCommand(Document.parse("{insert: 'things', documents: [{}]}")))
                        .hasMessageContaining("NotWritablePrimary");
                other.getDatabase("admin").runCommand(new Document("replSetFreeze", 0));
            }
            assertThat(members.primary()).isOne();
        }
    }

    private static boolean isInterimLeader(Members members, int number) {
        return members.process(number)
                .member()
                .set()
                .raft()
                .orElseThrow()
                .elections()
                .isInterimLeader();
    }

    @Test
    void aMemberWithoutAVoteHoldsTheDataAndMakesNoMajority() {
        try (Members members = new Members(folder, 3)) {
            initiate(
                    members,
                    member(members, 0),
                    member(members, 1),
                    member(members, 2).append("priority", 0).append("votes", 0));
            Awaiting.await(() -> hello(members, 2).getBoolean("secondary"));
            int primary = members.primary();
            try (MongoClient client = members.direct(primary)) {
                things(client).withWriteConcern(new WriteConcern(3)).insertOne(new Document("_id", 1));
                members.stop(2);
                // A majority of those that vote is there; all three are not.
                things(client).withWriteConcern(WriteConcern.MAJORITY).insertOne(new Document("_id", 2));
                WriteConcern all = new WriteConcern(3).withWTimeout(200, TimeUnit.MILLISECONDS);
                assertThatThrownBy(() -> things(client).withWriteConcern(all).insertOne(new Document("_id", 3)))
                        .isInstanceOf(MongoWriteConcernException.class);
                members.restart(2);
                things(client).withWriteConcern(new WriteConcern(3)).insertOne(new Document("_id", 4));
            }
            members.stop(1 - primary);
            // One of two that vote: it must give way, though two copies are there.
            Awaiting.await(() -> !members.process(primary).member().isLeader());
            assertThat(hello(members, 2)).containsEntry("secondary", true);
            try (MongoClient direct = members.direct(2)) {
                assertThat(things(direct).countDocuments()).isEqualTo(4);
            }
        }
    }
}
