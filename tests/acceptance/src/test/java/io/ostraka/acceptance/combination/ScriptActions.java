package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Documents.integer;
import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.script.Script;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.script.QuickJsSandbox;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The actions that run JavaScript. They select few documents, because scripts are slow. */
final class ScriptActions {
    private static final int MAX_DOCUMENTS = 500;

    static final List<Action> ALL = List.of(
            new Action("update with scripts", 2, "", Action.EXISTS, ScriptActions::update),
            new Action("read with scripts", 2, "", Action.EXISTS, ScriptActions::read));

    static {
        // A request would wait for a real thread to load the interpreter, which a simulation cannot replay.
        new QuickJsSandbox(
                        Operation.ofProcess("find", "test", Deadline.never(Clock.SYSTEM)), () -> {}, Ids.system(), "")
                .compile(new Script("1"));
    }

    private ScriptActions() {}

    private static Selection few(Turn turn) {
        Selection any = turn.selections().any();
        return any.in(turn.collection().documents()).size() <= MAX_DOCUMENTS
                ? any
                : turn.selections().ids();
    }

    private static Selection withWhere(Turn turn) {
        Selection few = few(turn);
        int parity = turn.random().nextInt(2);
        return new Selection(
                few.filter().clone().append("$where", new BsonString("this.n % 2 == " + parity)),
                few.matches().and(document -> integer(document, "n") % 2 == parity));
    }

    private static void update(Turn turn) {
        Selection selection = withWhere(turn);
        BsonDocument reply = turn.cluster()
                .change(
                        turn.database(),
                        json(
                                "{update: '%s', updates: [{q: %s, multi: true, u: [{$set: {n: {$function:"
                                        + " {body: 'function(n) { return NumberInt(n + 1); }', args: ['$n'], lang: 'js'}}}}]}]}",
                                turn.name(), selection.filter()));
        List<BsonDocument> matched = selection.in(turn.collection().documents());
        assertThat(integer(reply, "n")).isEqualTo(matched.size());
        matched.forEach(document ->
                turn.collection().put(document.clone().append("n", new BsonInt32(integer(document, "n") + 1))));
    }

    private static void read(Turn turn) {
        Selection where = withWhere(turn);
        BsonDocument find = where.find(turn.name());
        Documents.assertSame(
                find,
                turn.cluster().read(turn.database(), find),
                where.in(turn.collection().documents()));

        Selection few = few(turn);
        Map<Integer, Long> counts = few.in(turn.collection().documents()).stream()
                .collect(Collectors.groupingBy(document -> integer(document, "n"), Collectors.counting()));
        BsonDocument mapReduce = json(
                "{mapReduce: '%s', query: %s, map: 'emit(this.n, 1)',"
                        + " reduce: 'function(key, values) { return Array.sum(values); }', out: {inline: 1}}",
                turn.name(), few.filter());
        assertThat(counts(turn.cluster().query(turn.database(), mapReduce).getArray("results")))
                .as("%s", mapReduce)
                .isEqualTo(counts);
        BsonDocument group = json(
                "{aggregate: '%s', cursor: {}, pipeline: [{$match: %s}, {$group: {_id: '$n', value: {$accumulator: {init: '0',"
                        + " accumulate: 'function(n) { return n + 1; }', accumulateArgs: [],"
                        + " merge: 'function(a, b) { return a + b; }'}}}}]}",
                turn.name(), few.filter());
        assertThat(counts(turn.cluster().read(turn.database(), group)))
                .as("%s", group)
                .isEqualTo(counts);
    }

    private static Map<Integer, Long> counts(List<? extends BsonValue> groups) {
        return groups.stream()
                .map(BsonValue::asDocument)
                .collect(Collectors.toMap(
                        group -> integer(group, "_id"),
                        group -> group.getNumber("value").longValue()));
    }
}
