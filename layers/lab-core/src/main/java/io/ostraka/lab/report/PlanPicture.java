package io.ostraka.lab.report;

import io.ostraka.lab.model.Formats;
import io.ostraka.lab.plan.DatabasePlan;
import io.ostraka.lab.plan.DatabasePlan.ShardedCollection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Draws a plan as HTML: the busiest shard before and after, and the groups of collections across the shards. */
@NullMarked
final class PlanPicture {
    private static final List<String> COLORS =
            List.of("#3f83c9", "#2fa387", "#9a6ad6", "#d9a12b", "#d4649b", "#7f9c35", "#3bb0cc", "#a97a5a");
    private static final String UNSHARDED_COLOR = "var(--other)";
    private static final int MAX_LABELED_SHARDS = 12;

    private record Segment(double share, String color) {}

    private final DatabasePlan plan;
    private final int shards;
    private final StringBuilder out = new StringBuilder();

    private PlanPicture(DatabasePlan plan) {
        this.plan = plan;
        shards = plan.scenario().shards();
    }

    static String draw(DatabasePlan plan) {
        PlanPicture picture = new PlanPicture(plan);
        picture.comparisons();
        picture.groups();
        return picture.out.toString();
    }

    private void comparisons() {
        out.append("<div class=grid>");
        if (plan.sharded().stream().anyMatch(collection -> collection.operationShare() > 0)) {
            comparison(
                    "Load on the busiest shard",
                    "Requests per operation. " + Formats.percent(1.0 / shards) + " is the least possible.",
                    weighted(
                            ShardedCollection::operationShare,
                            each -> each.before().load()),
                    weighted(
                            ShardedCollection::operationShare,
                            each -> each.choice().load()));
        }
        comparison(
                "Data on the fullest shard",
                "Share of " + Formats.bytes((double) plan.scenario().bytes()) + ".",
                weighted(this::dataShare, each -> each.before().largestDataShare()),
                weighted(this::dataShare, each -> Collections.max(dataShares(each))));
        DatabasePlan.Count joins = plan.locality().joins();
        DatabasePlan.Count transactions = plan.locality().transactions();
        double total = (double) (joins.total() + transactions.total());
        if (plan.sharded().stream().anyMatch(each -> each.colocateWith().isPresent()) && total > 0) {
            startCard("Joins and transactions across shards");
            bar(
                    "Not colocated",
                    1,
                    List.of(new Segment(
                            (joins.withoutColocation() + transactions.withoutColocation()) / total, "var(--scatter)")));
            bar(
                    "Planned",
                    1,
                    List.of(new Segment(
                            (joins.acrossShards() + transactions.acrossShards()) / total, "var(--scatter)")));
            endCard("Share of the " + Formats.count((long) total) + " that were logged.");
        }
        out.append("</div>");
    }

    /** Adds up the collections, as if one shard were the busiest for all. The unsharded ones are on that shard. */
    private List<Segment> weighted(
            ToDoubleFunction<ShardedCollection> weight, ToDoubleFunction<ShardedCollection> onBusiestShard) {
        List<Segment> segments = new ArrayList<>();
        plan.sharded()
                .forEach(each -> segments.add(
                        new Segment(weight.applyAsDouble(each) * onBusiestShard.applyAsDouble(each), color(each))));
        segments.add(new Segment(
                Math.max(0, 1 - plan.sharded().stream().mapToDouble(weight).sum()), UNSHARDED_COLOR));
        return segments;
    }

    private void comparison(String title, String note, List<Segment> before, List<Segment> after) {
        double scale = Math.max(1, Math.max(sum(before), sum(after)));
        startCard(title);
        bar("Before", scale, before);
        bar("Planned", scale, after);
        endCard(note);
    }

    private void startCard(String title) {
        out.append("<div class=card>" + HtmlPage.html("h2", "", title) + "<div class=comparison>");
    }

    private void endCard(String note) {
        out.append("</div>" + HtmlPage.html("span", " class=muted", note) + "</div>");
    }

    private static double sum(List<Segment> segments) {
        return segments.stream().mapToDouble(Segment::share).sum();
    }

    private void bar(String label, double scale, List<Segment> segments) {
        out.append(HtmlPage.html("span", " class=muted", label)).append("<div class=bar>");
        segments.forEach(segment -> out.append(String.format(
                Locale.ROOT,
                "<span style='width:%.1f%%;background:%s'></span>",
                100 * segment.share / scale,
                segment.color)));
        out.append("</div>").append(HtmlPage.html("strong", "", Formats.percent(sum(segments))));
    }

    private void groups() {
        out.append("<div class=card>" + HtmlPage.html("h2", "", "Layout")
                + "<div class=layout><span></span><div class=shards>");
        for (int shard = 1; shard <= shards && shards <= MAX_LABELED_SHARDS; shard++) {
            out.append(HtmlPage.html("span", " class=muted", "shard " + shard));
        }
        out.append("</div></div>");
        for (ShardedCollection leader : plan.sharded()) {
            if (leader.colocateWith().isPresent()) {
                continue;
            }
            List<ShardedCollection> members = Stream.concat(
                            Stream.of(leader),
                            plan.sharded().stream()
                                    .filter(each -> each.colocateWith()
                                            .filter(leader.namespace()::equals)
                                            .isPresent()))
                    .toList();
            out.append(
                    members.size() == 1
                            ? "<div class=layout>"
                            : "<div class='layout group'>"
                                    + HtmlPage.html(
                                            "span",
                                            " class='muted caption'",
                                            "Colocated: equal key values are on one shard"));
            members.forEach(this::collection);
            out.append("</div>");
        }
        if (!plan.unchanged().isEmpty()) {
            double share = Math.max(
                    0, 1 - plan.sharded().stream().mapToDouble(this::dataShare).sum());
            out.append("<div class=layout><div class=row>" + HtmlPage.html("strong", "", "Left as they are")
                    + HtmlPage.html(
                            "span",
                            " class=muted",
                            Formats.excerpt(String.join(", ", plan.unchanged().keySet())))
                    + "</div>");
            List<Double> shares = new ArrayList<>(Collections.nCopies(shards, 0.0));
            shares.set(0, 1.0);
            cells(shares, share * plan.scenario().bytes(), UNSHARDED_COLOR);
            out.append("</div>");
        }
        out.append("</div>");
    }

    private void collection(ShardedCollection collection) {
        out.append("<div class=row>")
                .append(HtmlPage.html("strong", "", collection.namespace().collection()))
                .append(HtmlPage.html(
                        "code", "", collection.choice().candidate().name()));
        collection
                .choice()
                .globalUnique()
                .forEach(index -> badge("global unique " + Formats.shell(index.getDocument("key"))));
        collection.choice().lookupIndexes().forEach(index -> badge("global " + Formats.shell(index.key())));
        if (collection.zoned()) {
            badge("zones");
        }
        out.append("</div>");
        cells(dataShares(collection), (double) collection.analysis().scenario().bytes(), color(collection));
    }

    private void badge(String text) {
        out.append(HtmlPage.html("span", " class='badge good'", text));
    }

    private void cells(List<Double> shares, double bytes, String color) {
        out.append("<div class=shards>");
        for (double share : shares) {
            String style = String.format(
                    Locale.ROOT, " style='--fill:%.0f%%;--color:%s'", 100 * share / Collections.max(shares), color);
            out.append(HtmlPage.html(
                    "span",
                    " class=cell" + style,
                    share * bytes >= 1 && shards <= MAX_LABELED_SHARDS ? Formats.bytes(share * bytes) : ""));
        }
        out.append("</div>");
    }

    private double dataShare(ShardedCollection collection) {
        return (double) collection.analysis().scenario().bytes()
                / plan.scenario().bytes();
    }

    private static List<Double> dataShares(ShardedCollection collection) {
        return collection.choice().candidate().measures().growth().dataShares();
    }

    private String color(ShardedCollection collection) {
        return COLORS.get(plan.sharded().stream()
                        .map(ShardedCollection::namespace)
                        .toList()
                        .indexOf(collection.namespace())
                % COLORS.size());
    }
}
