package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class HostOutagesTest {
    private static final Map<String, List<String>> HOSTS =
            Map.of("a:10", List.of("a:11", "a:12"), "b:10", List.of("b:11", "b:12"), "c:10", List.of("c:11", "c:12"));

    /** Returns a replica set on the machines a, b and c. The first of those that reply has its primary, if it has one. */
    private static ReplicaSetHealth set(String name, int port, String down, boolean hasPrimary) {
        List<Document> members = new ArrayList<>();
        Optional<String> primary = Optional.empty();
        for (String machine : List.of("a", "b", "c")) {
            Document member = new Document("host", machine + ":" + port);
            if (down.contains(machine)) {
                member.append("error", "Connection refused");
            } else if (hasPrimary && primary.isEmpty()) {
                primary = Optional.of(member.getString("host"));
            }
            members.add(member);
        }
        return new ReplicaSetHealth(new ShardId(name), primary, members);
    }

    private static List<Document> problems(Set<String> silentRouters, ReplicaSetHealth... sets) {
        return new HostOutages(HOSTS, List.of(sets), silentRouters).problems(Set.of());
    }

    @Test
    void aLostMajorityIsOneProblemThatNamesItsHosts() {
        List<Document> problems =
                problems(Set.of("b:10", "c:10"), set("config", 11, "bc", false), set("shard0", 12, "bc", false));

        assertThat(problems).hasSize(1);
        assertThat(problems.getFirst())
                .containsEntry("title", "config and shard0 have no primary")
                .containsEntry("command", "");
        assertThat(problems.getFirst().getString("detail"))
                .contains(
                        "Hosts b:10 and c:10 do not answer. Start one of them",
                        "ostraka recover",
                        "docs/runbooks/lost-majority.md")
                .doesNotContain("mongod");
    }

    @Test
    void aLostHostWithoutAVoteCannotRestoreAMajority() {
        ReplicaSetHealth set = set("shard0", 12, "bc", false);
        set.members().getLast().append("votes", 0);

        List<Document> problems = problems(Set.of("b:10", "c:10"), set);

        assertThat(problems.getFirst().getString("detail"))
                .contains("Host b:10 does not answer")
                .doesNotContain("c:10");
        assertThat(problems.getLast()).containsEntry("title", "Host c:10 does not answer");
    }

    @Test
    void oneHostDoesNotSufficeIfAllMembersAreDown() {
        assertThat(problems(HOSTS.keySet(), set("shard0", 12, "abc", false))
                        .getFirst()
                        .getString("detail"))
                .contains("Start them");
    }

    @Test
    void anElectionAfterTheLossOfOneHostNeedsNoRecovery() {
        List<Document> problems = problems(Set.of("c:10"), set("shard0", 12, "c", false));

        assertThat(problems)
                .map(problem -> problem.get("title"))
                .containsExactly("shard0 has no primary", "Host c:10 does not answer");
        assertThat(problems.toString()).doesNotContain("lost-majority", "mongod");
    }

    @Test
    void aHostWithARunningMemberIsNotLost() {
        List<Document> problems = problems(Set.of("c:10"), set("config", 11, "", true), set("shard0", 12, "c", true));

        assertThat(problems).map(problem -> problem.get("code")).containsExactly("memberDown");
        assertThat(problems.toString()).contains("c:12 did not reply").doesNotContain("mongod");
    }

    @Test
    void aShardOutsideTheHostsHasTheRemedyOfSeparateProcesses() {
        Document problem = problems(Set.of(), set("external", 99, "bc", false)).getFirst();

        assertThat(problem.getString("command")).contains("mongod");
        assertThat(problem.getString("detail")).contains("b:99, c:99", "docs/runbooks/lost-majority.md");
    }
}
