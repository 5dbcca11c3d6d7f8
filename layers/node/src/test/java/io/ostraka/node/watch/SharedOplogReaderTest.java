package io.ostraka.node.watch;

import static io.ostraka.node.member.TestMember.USERS;
import static io.ostraka.node.member.TestMember.document;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.TaskRunner;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedOplogReaderTest {
    private static final List<String> VALUES = List.of(
            "1",
            "1.0",
            "{$numberLong: '2'}",
            "{$numberDecimal: '2.0'}",
            "'a'",
            "'A'",
            "null",
            "true",
            "[1, 'a']",
            "[[1]]",
            "[]",
            "{t: 1}",
            "[{t: 2}, {t: 'a'}]",
            "{t: [1, 2]}",
            "{'0': 1}",
            "{$numberDouble: 'NaN'}",
            "{$symbol: 'a'}");
    private static final List<String> PATHS = List.of(
            "fullDocument.t",
            "fullDocument.t.t",
            "fullDocument.t.0",
            "fullDocument",
            "documentKey._id",
            "ns.coll",
            "operationType");

    @TempDir
    Path directory;

    private final TaskScope tasks = new TaskRunner(Clock.SYSTEM).newScope();
    private TestMember member;
    private ChangeStreams streams;

    @BeforeEach
    void start() {
        member = new TestMember(directory);
        member.insert(USERS, "{_id: -1}");
        useQueuesOf(SharedOplogReader.QUEUE_BYTES);
    }

    @AfterEach
    void stop() {
        tasks.close();
        member.close();
    }

    private void useQueuesOf(long bytes) {
        Snapshots snapshots = member.member().snapshots();
        streams = new ChangeStreams(snapshots, new SharedOplogReader(snapshots, tasks, bytes), Ids.system());
    }

    /** Small queues make the streams alternate between queued entries and gaps. */
    @ParameterizedTest
    @ValueSource(longs = {0, 20_000, SharedOplogReader.QUEUE_BYTES})
    void eachStreamHasTheEventsThatItsFilterSelects(long queueBytes) {
        useQueuesOf(queueBytes);
        Random random = new Random(queueBytes);
        Watch all = new Watch("{}", "");
        List<Watch> filtered = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            filtered.add(new Watch(filter(random, 2), ""));
        }
        for (int id = 0; id < 100; id++) {
            member.insert(USERS, String.format(Locale.ROOT, "{_id: %d, t: %s}", id, pick(VALUES, random)));
            for (int i = 0; i < 10; i++) {
                pick(filtered, random).fetch(1 + random.nextInt(3));
            }
        }
        all.fetch(1_000);
        assertThat(all.events).hasSize(100);
        for (Watch each : filtered) {
            each.fetch(1_000);
            assertThat(each.events)
                    .as(each.filter)
                    .isEqualTo(all.events.stream().filter(each.matches).toList());
        }
    }

    private String filter(Random random, int depth) {
        if (depth > 0 && random.nextBoolean()) {
            return String.format(
                    Locale.ROOT,
                    "{%s: [%s, %s]}",
                    pick(List.of("$and", "$or", "$or", "$nor"), random),
                    filter(random, depth - 1),
                    filter(random, depth - 1));
        }
        String path = pick(PATHS, random);
        String value = switch (path) {
            case "ns.coll" -> pick(List.of("'users'", "'other'"), random);
            case "operationType" -> pick(List.of("'insert'", "'delete'"), random);
            default -> pick(VALUES, random);
        };
        String form = pick(List.of("%s", "%s", "{$eq: %s}", "{$in: [2, %s]}", "{$ne: %s}", "{$gte: %s}"), random);
        return String.format(Locale.ROOT, "{'%s': %s}", path, String.format(Locale.ROOT, form, value));
    }

    private static <T> T pick(List<T> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }

    @Test
    void aPollNamesOnlyTheCursorsWithEventsUntilItIsAcknowledged() {
        Watch first = ofRouter(1);
        Watch second = ofRouter(2);
        long mailbox = first.fetch(10).getInt64(StreamPoll.PARKED_IN).getValue();
        assertThat(second.fetch(10).getInt64(StreamPoll.PARKED_IN).getValue()).isEqualTo(mailbox);

        member.insert(new Namespace("test", "other"), "{t: 1}");
        member.insert(USERS, "{t: 2}", "{t: 3}");
        StreamPoll.Reply reply = poll(mailbox, 0);
        assertThat(reply.notified()).containsExactly(2L);
        assertThat(reply.progress().time())
                .isEqualTo(member.member().snapshots().time());
        assertThat(poll(mailbox, 0).notified()).as("after a lost reply").containsExactly(2L);
        assertThat(poll(mailbox, reply.sequence()).notified()).isEmpty();

        assertThat(second.fetch(10)).containsKey(StreamPoll.PARKED_IN);
        assertThat(second.events).hasSize(1);
    }

    @Test
    void aCursorWithMoreEventsDoesNotPark() {
        Watch watch = ofRouter(1);
        member.insert(USERS, "{t: 1}", "{t: 1}");
        assertThat(watch.fetch(1)).doesNotContainKey(StreamPoll.PARKED_IN);
    }

    @Test
    void aRouterCannotMistakeALostCursorForAQuietOne() {
        Watch first = ofRouter(1);
        Watch second = ofRouter(2);
        long mailbox = first.fetch(10).getInt64(StreamPoll.PARKED_IN).getValue();
        first.cursor.close();
        assertThat(poll(mailbox, 0).notified()).containsExactly(1L);

        second.cursor.close();
        assertThat(ofRouter(3).fetch(10).getInt64(StreamPoll.PARKED_IN).getValue())
                .isNotEqualTo(mailbox);
        assertThatThrownBy(() -> poll(mailbox, 0))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).isEqualTo(ErrorCode.CURSOR_NOT_FOUND));
    }

    private Watch ofRouter(int tenant) {
        return new Watch(
                String.format(Locale.ROOT, "{'fullDocument.t': %d}", tenant),
                String.format(
                        Locale.ROOT,
                        "_shard: 's', _watcher: {router: {$numberLong: '7'}, feed: {$numberLong: '%d'}}",
                        tenant));
    }

    private StreamPoll.Reply poll(long mailbox, long acknowledged) {
        return streams.poll(
                new StreamPoll.Request(mailbox, acknowledged, Optional.of(new BsonTimestamp())), member.operation());
    }

    private final class Watch {
        final String filter;
        final Predicate<BsonDocument> matches;
        final OpenCursor cursor;
        final List<BsonDocument> events = new ArrayList<>();

        Watch(String filter, String options) {
            this.filter = filter;
            DocumentTest test = FilterCompiler.compile(
                    FilterParser.parse(document(filter)),
                    member.member().context(new DocumentCursor.Puller(member.operation())));
            matches = event -> test.test(RawDocument.of(event));
            ChangeStreamRequest request = ChangeStreamRequest.parse(
                    USERS.database(), Optional.of(USERS.collection()), BsonDocument.parse("{" + options + "}"), true);
            cursor = streams.open(
                    request,
                    EventCondition.of(List.of(document("{$match: " + filter + "}")), request, true),
                    event -> test.test(event) ? List.of(event) : List.of(),
                    member.operation());
        }

        BsonDocument fetch(int batchSize) {
            BatchReply batch = BatchReply.next(USERS.toString(), batchSize);
            assertThat(cursor.fill(batch, Operation.ofProcess("getMore", "test", Deadline.in(Clock.SYSTEM, 1))))
                    .isFalse();
            BsonDocument reply = batch.finish(1).toBson().getDocument("cursor");
            reply.getArray("nextBatch").forEach(event -> events.add(event.asDocument()));
            return reply;
        }
    }
}
