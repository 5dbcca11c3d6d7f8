package io.ostraka.bench.compare;

import java.util.List;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Scripts that run on every order. They are compared apart from the other workloads, because they are slow on both sides. */
@NullMarked
final class ScriptWorkloads {
    private static final String MAP_REDUCE = "{mapReduce: 'orders', out: {inline: 1},"
            + " map: 'function() { emit(this.address.city, this.total); }',"
            + " reduce: 'function(city, totals) { return Array.sum(totals); }'}";

    private ScriptWorkloads() {}

    static List<Workload> all() {
        return List.of(
                where("$where", "this.total < 2000 && this.status == 'paid'"),
                where("$where on the whole document", "Object.keys(this).length > 3 && this.total < 2000"),
                ReadWorkloads.pipeline(
                        "$function",
                        "orders",
                        "{$group: {_id: '$status', sum: {$sum: {$function: {lang: 'js', args: ['$total', '$customer'],"
                                + " body: 'function(total, customer) { return total % 7 + customer; }'}}}}}"),
                ReadWorkloads.pipeline(
                        "$accumulator",
                        "orders",
                        "{$group: {_id: '$status', sum: {$accumulator: {lang: 'js', accumulateArgs: ['$total'],"
                                + " init: 'function() { return 0; }', accumulate: 'function(sum, total) { return sum + total; }',"
                                + " merge: 'function(one, other) { return one + other; }'}}}}"),
                new Workload("mapReduce", Workload.Kind.AGGREGATE, _ -> ScriptWorkloads::mapReduce));
    }

    private static Workload where(String name, String source) {
        return ReadWorkloads.find(name, "orders", "{$where: \"" + source + "\"}", "{}", query -> query);
    }

    private static Object mapReduce(Deployment on) {
        return on
                .client()
                .getDatabase(on.orders().getNamespace().getDatabaseName())
                .runCommand(BsonDocument.parse(MAP_REDUCE), BsonDocument.class)
                .getArray("results")
                .stream()
                .mapToLong(Object::hashCode)
                .sum();
    }
}
