// Shows a shardKeyReport reply, in the layout of the lab's page.
import {
  badge,
  bar,
  bytes,
  command,
  count,
  dot,
  element,
  keyPattern,
  muted,
  number,
  percent,
  row,
  table,
} from "./view.js";

const MAX_CANDIDATES = 8;
const paragraphs = (selector, sentences) =>
  element(
    "div",
    sentences.map((sentence) => element(selector, sentence)),
  );

function withClass(node, name) {
  node.classList.add(name);
  return node;
}

function ranking(candidates) {
  const rows = candidates
    .filter((candidate, rank) => rank < MAX_CANDIDATES || candidate.current)
    .map((candidate) => [
      row(
        keyPattern(candidate.key),
        candidate.current && badge("current", "muted"),
        candidate.levelWithBest && badge("level with the first", "good"),
      ),
      number(candidate.score),
      withClass(
        bar(
          candidate.points.map(({ id, label, points }) => [
            points / 100,
            `var(--${id})`,
            `${label}: ${number(points)}`,
          ]),
        ),
        "points",
      ),
      `worst ${percent(candidate.worstInsertShare)}, latest ${percent(candidate.latestInsertShare)}`,
      percent(candidate.targeting?.singleShardShare),
      row(candidate.problems.map((problem) => badge(problem, "warning"))),
    ]);
  return [
    row(
      element("h3", "What decided the ranking"),
      candidates[0].points.map(({ id, label }) => muted(dot(`var(--${id})`), label)),
    ),
    table(
      ["Key", "Score", "Points kept and lost", "Inserts on the busiest shard", "Targeted queries", "Problems"],
      rows,
    ),
  ];
}

export function reportContent(report) {
  const [best] = report.candidates;
  return [
    report.inputWarnings.length > 0 && paragraphs("p.warning", report.inputWarnings),
    best && withClass(keyPattern(best.key), "headline"),
    paragraphs("p", report.recommendation),
    best && [command(report.commands.join("\n")), ranking(report.candidates)],
    report.queryChanges.length > 0 && [element("h3", "Broadcast queries"), paragraphs("p", report.queryChanges)],
    paragraphs("p.muted", [
      `Based on ${count(report.documents.sampled, "document")} and ${count(report.queries.sampled, "query sample")}, projected to ${bytes(report.projectedBytes)} on ${report.shards} shards.`,
      ...report.notes,
    ]),
    report.queries.total === 0 &&
      !report.timeSeries && [
        muted("To rank keys by your queries too, sample them first:"),
        command(
          `db.adminCommand({configureQueryAnalyzer: ${JSON.stringify(report.collection)}, mode: "full", samplesPerSecond: 10})`,
        ),
      ],
  ];
}
