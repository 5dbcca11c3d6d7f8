package io.ostraka.lab.report;

import static io.ostraka.lab.model.Formats.percent;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.plan.DatabasePlan;
import io.ostraka.lab.plan.DatabasePlan.ShardedCollection;
import io.ostraka.lab.plan.KeyChoice;
import io.ostraka.lab.plan.Zoning;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.Document;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** The plan for a database, with the cost of each decision. */
@NullMarked
public final class PlanReport extends Report {
    private final DatabasePlan plan;

    public PlanReport(DatabasePlan plan) {
        this.plan = plan;
    }

    @Override
    public List<String> script() {
        return PlanScript.of(plan);
    }

    @Override
    public List<String> inputWarnings() {
        return plan.inputWarnings();
    }

    @Override
    void writeTo(Page page) {
        Scenario scenario = plan.scenario();
        page.title(
                "Sharding plan",
                Formats.excerpt(plan.database()) + ": shard " + plan.sharded().size() + " of "
                        + (plan.sharded().size() + plan.unchanged().size()) + " collections, projected to "
                        + Formats.bytes((double) scenario.bytes()) + " on " + scenario.shards()
                        + (scenario.target() == Product.OSTRAKA ? " Ostraka" : " MongoDB") + " shards");
        page.warnings(inputWarnings());
        if (!plan.sharded().isEmpty()) {
            page.picture(plan);
            page.table(keys());
            page.paragraph("Load: requests on the busiest shard per operation on the collection; "
                    + percent(1.0 / scenario.shards()) + " is the least possible.");
        }
        page.list(
                "Leave as they are",
                plan.unchanged().entrySet().stream()
                        .map(entry -> Formats.name(entry.getKey()) + ": " + entry.getValue() + ".")
                        .toList());
        page.list(
                "Warnings",
                plan.provisional() && plan.sharded().isEmpty()
                        ? List.of(PlanScript.PROVISIONAL_WARNING)
                        : each(this::warnings));
        page.list("Joins and transactions", locality());
        page.list("Global indexes", each(this::globalIndexes));
        List<String> newIndexes = each(PlanReport::newIndexes);
        page.list("Indexes to add to your schema", newIndexes);
        if (!newIndexes.isEmpty()) {
            page.paragraph(Advice.DECLARE_INDEXES);
        }
        page.list("Zones", plan.zoning().map(this::zones).stream().toList());
        page.list(
                "Broadcast queries",
                each(collection -> Advice.queryChanges(collection.choice().broadcasts())));
        page.section("Script for mongosh");
        page.commands(script());
        page.list("Limits of this analysis", plan.notes());
        plan.sharded()
                .forEach(collection -> page.charts(
                        "Keys of " + name(collection) + ", without colocation and global indexes",
                        collection.analysis(),
                        Table.contrasting(
                                collection.analysis(), collection.choice().candidate())));
    }

    private static String name(ShardedCollection collection) {
        return Formats.name(collection.namespace().collection());
    }

    private List<String> each(Function<ShardedCollection, List<String>> sentences) {
        return plan.sharded().stream()
                .flatMap(collection -> sentences.apply(collection).stream().map(text -> name(collection) + ": " + text))
                .toList();
    }

    private Table keys() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("Collection", "Key", "Colocated with", "Size", "Operations", "Load"));
        plan.sharded()
                .forEach(collection -> rows.add(List.of(
                        name(collection),
                        collection.choice().candidate().name(),
                        collection
                                .colocateWith()
                                .map(leader -> Formats.name(leader.collection()))
                                .orElse(""),
                        Formats.bytes((double) collection.analysis().scenario().bytes()),
                        percent(collection.operationShare()),
                        percent(collection.choice().load()))));
        return new Table("Recommendation", rows, Set.of(0, 1, 2));
    }

    private List<String> warnings(ShardedCollection collection) {
        Candidate candidate = collection.choice().candidate();
        Stream<String> overload = collection.choice().load() > 1
                        && !collection.choice().globalUnique().isEmpty()
                ? Stream.of(
                        "with its global indexes, the busiest shard gets more requests than without sharding; shard it only if its data needs the space.")
                : Stream.empty();
        Stream<String> noQueries = collection.analysis().data().queries().isEmpty()
                ? Stream.of("the key was chosen without queries, and may broadcast all of them.")
                : Stream.empty();
        // Broadcasts are listed with their remedies.
        return Stream.of(
                        PlanScript.doubt(plan, collection).stream(),
                        noQueries,
                        overload,
                        Advice.costOfUniqueIds(candidate).stream(),
                        candidate.problems().stream()
                                .filter(cost -> !cost.name().equals("scatter-gather"))
                                .map(cost -> cost.explanation() + "."),
                        collection.zoned()
                                ? zonedIndexes(collection.analysis())
                                : Advice.dominantValues(
                                        collection.analysis(), candidate, PlanScript.spreadsWithZones(collection))
                                        .stream())
                .flatMap(Function.identity())
                .toList();
    }

    private static Stream<String> zonedIndexes(Analysis analysis) {
        return analysis.data().collection().globalIndexes().stream()
                .filter(_ -> analysis.scenario().target() == Product.OSTRAKA)
                .map(index -> "the global index " + Formats.shell(index.getDocument("key"))
                        + " keeps the indexed values and shard keys of all zones in its own zone.");
    }

    private List<String> locality() {
        List<String> sentences = new ArrayList<>();
        describe(plan.locality().joins(), "joins").ifPresent(sentences::add);
        describe(plan.locality().transactions(), "transactions")
                .map(text -> plan.locality().partialTransactions()
                        ? text
                                + " The real share can be much higher, because the input may not show all their statements."
                        : text)
                .ifPresent(sentences::add);
        if (plan.sharded().stream()
                .anyMatch(collection -> collection.colocateWith().isPresent())) {
            sentences.add("Colocated collections migrate together, and must leave their group to be resharded.");
        }
        return sentences;
    }

    private static Optional<String> describe(DatabasePlan.Count count, String kind) {
        return count.total() == 0
                ? Optional.empty()
                : Optional.of(percent((double) count.acrossShards() / count.total()) + " of the "
                        + Formats.count(count.total()) + " logged " + kind + " would span shards"
                        + (count.withoutColocation() > count.acrossShards()
                                ? ", against " + percent((double) count.withoutColocation() / count.total())
                                        + " without colocation."
                                : "."));
    }

    private List<String> globalIndexes(ShardedCollection collection) {
        List<String> sentences = new ArrayList<>();
        if (!collection.choice().globalUnique().isEmpty()) {
            sentences.add(Advice.indexNames(collection.choice().globalUnique()) + " must be global to stay unique. "
                    + Advice.costOfGlobalIndex(collection.choice().candidate()));
        }
        String effect = collection.choice().idWrites().areTypical()
                ? " write an entry of it. Inserts and deletes already are transactions across shards to keep _id unique."
                : " become transactions across shards.";
        collection
                .choice()
                .lookupIndexes()
                .forEach(index ->
                        sentences.add("with " + Formats.shell(index.key()) + ", " + percent(index.servedShare())
                                + " of the operations reach " + Formats.decimal(index.shardsPerLookup())
                                + " shards instead of " + plan.scenario().shards() + ", and "
                                + percent(index.writeShare()) + effect));
        return sentences;
    }

    private static List<String> newIndexes(ShardedCollection collection) {
        CollectionInfo info = collection.analysis().data().collection();
        return Stream.concat(
                        new ShellCommands(
                                        collection.analysis(),
                                        collection.choice().candidate())
                                .newIndex().map(index -> index + ", for the shard key.").stream(),
                        collection.choice().lookupIndexes().stream()
                                .filter(index -> !index.field().equals("_id")
                                        && info.indexOn(index.field()).isEmpty())
                                .map(index -> Formats.shell(index.key()) + ", which the script makes global."))
                .toList();
    }

    private String zones(Zoning zoning) {
        List<String> divided = new ArrayList<>();
        List<String> exceptions = new ArrayList<>();
        for (String collection : zoning.collections()) {
            if (zoning.applied() && plan.unchanged().containsKey(collection)) {
                exceptions.add("The script does not divide " + Formats.name(collection) + ": "
                        + plan.unchanged().get(collection) + ".");
            } else {
                divided.add(Formats.name(collection));
            }
        }
        return Stream.concat(
                        divided.isEmpty() ? Stream.empty() : Stream.of(division(zoning, divided)), exceptions.stream())
                .collect(Collectors.joining(" "));
    }

    private static String division(Zoning zoning, List<String> collections) {
        String field = Formats.name(zoning.field());
        return (zoning.applied()
                        ? "The script divides "
                        : "If data must stay in its location, --zone-by " + field + " divides ")
                + String.join(", ", collections)
                + " into the zones "
                + zoning.zones().stream()
                        .map(zone -> Formats.name(zone.name()) + " (" + zone.shards() + " of the shards)")
                        .collect(Collectors.joining(", "))
                + ". The fullest shard then holds " + percent(zoning.largestShardShare()) + " of that data, and "
                + percent(zoning.untargetedShare()) + " of its queries lack " + field + " and are broadcast."
                + (zoning.applied()
                        ? " The zones do not cover other collections, or values that are not in the sample."
                        : "");
    }

    @Override
    public String json() {

        return new Document("database", plan.database())
                        .append("target", plan.scenario().target().name().toLowerCase(Locale.ROOT))
                        .append("shards", plan.scenario().shards())
                        .append("projectedBytes", plan.scenario().bytes())
                        .append(
                                "collections",
                                Stream.concat(
                                                plan.sharded().stream().map(this::toJson),
                                                unchanged(false).map(entry -> entry.append("shard", false)))
                                        .map(entry -> plan.provisional() ? entry.append("unconfirmed", true) : entry)
                                        .toList())
                        .append("unplanned", unchanged(true).toList())
                        .append("joins", toJson(plan.locality().joins()))
                        .append("transactions", toJson(plan.locality().transactions()))
                        .append("zoneAdvice", plan.zoning().map(this::zones).orElse(null))
                        .append("script", script())
                        .append("inputWarnings", inputWarnings())
                        .append("notes", plan.notes())
                        .toJson(JsonWriterSettings.builder().indent(true).build())
                + "\n";
    }

    private static Document toJson(DatabasePlan.Count count) {
        return new Document("total", count.total())
                .append("acrossShards", count.acrossShards())
                .append("withoutColocation", count.withoutColocation());
    }

    private Document toJson(ShardedCollection collection) {
        KeyChoice choice = collection.choice();
        Document json = new Document("namespace", collection.namespace().toString())
                .append("shard", true)
                .append("key", choice.key().pattern());
        collection.colocateWith().ifPresent(leader -> json.append("colocateWith", leader.toString()));

        if (PlanScript.makesUniqueIndexesGlobal(plan, collection)) {
            json.append("globalUniqueIndexes", true);
        }
        if (!choice.lookupIndexes().isEmpty()) {
            json.append(
                    "globalIndexes",
                    choice.lookupIndexes().stream()
                            .map(index -> new Document("key", index.key())
                                    .append(
                                            "name",
                                            collection
                                                    .analysis()
                                                    .data()
                                                    .collection()
                                                    .indexOn(index.field())
                                                    .map(existing -> existing.get("name"))
                                                    .orElse(null))
                                    .append("servedShare", JsonReport.round(index.servedShare()))
                                    .append("writeShare", JsonReport.round(index.writeShare())))
                            .toList());
        }
        List<Document> zones = collection.zoned()
                ? plan.zoning().orElseThrow().zones().stream()
                        .map(zone -> JsonReport.zone(zone.name(), zone.min(choice.key()), zone.max(choice.key())))
                        .toList()
                : choice.candidate().measures().growth().pinnedRanges().stream()
                        .map(range -> JsonReport.zone(range.zone(), range.min(), range.max()))
                        .toList();
        if (collection.zoned() || PlanScript.spreadsWithZones(collection)) {
            json.append("zones", zones);
        }
        return json.append("projectedBytes", collection.analysis().scenario().bytes())
                .append("operationShare", JsonReport.round(collection.operationShare()))
                .append("busiestShardLoad", JsonReport.round(choice.load()))
                .append("warnings", warnings(collection))
                .append("newIndexes", newIndexes(collection))
                .append("queryChanges", Advice.queryChanges(choice.broadcasts()));
    }

    private Stream<Document> unchanged(boolean unplanned) {
        return plan.unchanged().entrySet().stream()
                .filter(entry -> plan.unplanned().contains(entry.getKey()) == unplanned)
                .map(entry -> new Document("namespace", plan.database() + "." + entry.getKey())
                        .append("reason", entry.getValue()));
    }
}
