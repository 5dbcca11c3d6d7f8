package io.ostraka.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.status.ClusterStatus.Problem;
import io.ostraka.status.ClusterStatus.ReplicaSet;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ClusterStatusTest {
    private static final String HEALTHY = """
            {hosts: [{host: 'a:1', state: 'up', version: '0.9.0', locality: 'east', zones: ['EU', 'US']}],
             localities: [{name: 'east', ifLost: 'mayLoseWrites', replicaSets: ['config', 'shard0']}],
             routers: [{host: 'a:1', version: '0.9.0', keys: 2, sameKeys: true}],
             configServers: [{host: 'a:2', state: 'PRIMARY', version: '0.9.0'}],
             shards: [{shard: 'shard0', members: [{host: 'a:3', state: 'PRIMARY', version: '0.9.0'},
                                                  {host: 'b:3', state: 'SECONDARY', lagSeconds: 4}]}],
             replicaSets: [{name: 'shard0', move: {reason: 'grow', to: 'b:3'}}],
             movements: [{kind: 'migration', subject: 'shop.orders', description: 'x', waitingFor: 'the donor'}],
             problems: []}""";

    /** Returns the status of a healthy overview in which some fields are replaced. */
    private static ClusterStatus with(String fields) {
        BsonDocument overview = BsonDocument.parse(HEALTHY);
        overview.putAll(BsonDocument.parse(fields));
        return ClusterStatus.of(overview);
    }

    @Test
    void tablesShowHostsMembersAndMoves() {
        assertThat(StatusText.of(with("{}"))).isEqualTo("""
                HOST  STATE  VERSION  LOCALITY  ZONES  KEYS
                a:1   up     0.9.0    east      EU,US  2

                LOCALITY  IF LOST        AFFECTED
                east      mayLoseWrites  config,shard0

                REPLICA SET  MEMBER  STATE      VERSION  LAG
                config       a:2     PRIMARY    0.9.0    -
                shard0       a:3     PRIMARY    0.9.0    -
                shard0       b:3     SECONDARY  -        4 s

                MOVE       OF           DESCRIPTION  WAITING FOR
                member     shard0       grow to b:3  -
                migration  shop.orders  x            the donor

                Every host has the same two keys.
                No problems.""");
    }

    @Test
    void unknownKeysAreNotReportedAsEqual() {
        ClusterStatus status = with("{routers: [{host: 'a:1'}]}");

        assertThat(StatusText.of(status)).doesNotContain("Every host");
        assertThat(BsonDocument.parse(status.toJson())
                        .getArray("hosts")
                        .getFirst()
                        .asDocument())
                .containsOnlyKeys("host", "state", "version", "locality", "zones");
    }

    @Test
    void anElectionIsNotALostMajorityButHalfOfTheMembersIs() {
        ClusterStatus status = with("""
                {configServers: [{host: 'a:2', state: 'SECONDARY'}, {host: 'b:2', state: 'DOWN'}],
                 shards: [{shard: 'shard0', members: [{host: 'a:3', state: 'SECONDARY'}, {host: 'b:3', state: 'DOWN'},
                                                      {host: 'c:3', state: 'SECONDARY'}]}]}""");

        assertThat(status.healthy()).isFalse();
        assertThat(status.replicaSets()).extracting(ReplicaSet::lostMajority).containsExactly(true, false);
        assertThat(StatusText.of(status))
                .contains("No majority of config is", "ostraka recover", "docs/runbooks/lost-majority.md");
    }

    @Test
    void hostsAreNotHealthyUntilTheConfigServersHaveListedThem() {
        assertThat(with("{replicaSets: []}").problems())
                .extracting(Problem::code)
                .containsExactly("placementUnknown");
        assertThat(with("{replicaSets: [], hosts: []}").healthy()).isTrue();
    }

    @Test
    void aHostWithoutAClusterHasNotLostAMajority() {
        ClusterStatus status = with("""
                {hosts: [], shards: [], configServers: [{host: 'a:2', state: 'DOWN'}],
                 problems: [{code: 'noPrimary'}, {code: 'notJoined'}]}""");

        assertThat(status.problems()).extracting(Problem::code).containsExactly("notJoined");
        assertThat(status.replicaSets()).isEmpty();
    }

    @Test
    void namesCannotControlTheTerminal() {
        ClusterStatus status = with("""
                {hosts: [{host: 'a:1', locality: 'x\\u001b[2J$1'}],
                 problems: [{code: 'jumboChunks', title: 'db.c\\nNo problems.', detail: '\\u202e', command: 'a\\u0007'}]}""");

        assertThat(StatusText.of(status))
                .contains("x\\u001b[2J$1", "db.c\\u000aNo problems.", "\\u202e", "a\\u0007")
                .matches("[\\n -~]*");
    }

    @Test
    void onlyVotersCountForAMajority() {
        ClusterStatus status = with("""
                {configServers: [{host: 'a:2', state: 'SECONDARY'}, {host: 'b:2', state: 'DOWN', votes: 0}],
                 shards: [{shard: 'shard0', members: [{host: 'a:3', state: 'SECONDARY'}, {host: 'b:3', state: 'DOWN'},
                                                      {host: 'c:3', state: 'SECONDARY', votes: 0}]}]}""");

        assertThat(status.replicaSets()).extracting(ReplicaSet::lostMajority).containsExactly(false, true);
        assertThat(StatusText.of(status)).contains("SECONDARY (no vote)");
    }

    @Test
    void divergedCopiesComeFirstAndAreNoLostMajority() {
        ClusterStatus status = with("""
                {configServers: [{host: 'a:2', state: 'DOWN'}],
                 problems: [{code: 'memberDown'}, {code: 'historiesDiverged'}]}""");
        assertThat(status.problems())
                .extracting(ClusterStatus.Problem::code)
                .containsExactly("historiesDiverged", "memberDown");
    }
}
