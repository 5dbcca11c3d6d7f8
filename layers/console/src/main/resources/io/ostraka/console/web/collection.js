import { heatMap, shardRates } from "./charts.js";
import { broadcastsCard, decisionsCard, movementsCard, problemCard, samplingNote } from "./findings.js";
import { Panel, run } from "./panel.js";
import {
  badge,
  button,
  bytes,
  card,
  command,
  count,
  element,
  keyPattern,
  muted,
  number,
  percent,
  push,
  range,
  row,
  shardColor,
  shardName,
  styled,
  table,
} from "./view.js";

const PERIODS = { 60: "Last minute", 300: "Last 5 minutes", 900: "Last 15 minutes", 3600: "Last hour" };
const CHUNK_REFRESH_MILLIS = 15000;
const MAX_CANDIDATES = 8;

function chunkCard(map) {
  const block = (part, style, title) =>
    styled(
      "span",
      { left: `${(100 * part.position) / map.chunks}%`, width: `${(100 * part.chunks) / map.chunks}%`, ...style },
      `${range(part)}\n${title}`,
    );
  const lane = (label, blocks) => [element("div", label), element("div.lane", blocks)];
  const measured = map.ranges[0].bytes !== undefined;
  const largest = Math.max(1, ...map.ranges.map((part) => part.bytes ?? 0));
  const shards = map.shards.map(({ shard, chunks, bytes: size, documents }) =>
    lane(
      [
        element("h3", shardName(shard)),
        muted(
          `${count(chunks, "chunk")} · ${size === undefined ? "unreachable" : `${bytes(size)} · ${count(documents, "document")}`}`,
        ),
      ],
      map.ranges
        .filter((part) => Object.hasOwn(part.owners, shard))
        .map((part) =>
          block(
            part,
            { background: shardColor(shard), height: percent(Math.max(0.1, part.owners[shard] / part.chunks)) },
            `${count(part.owners[shard], "chunk")} on ${shard}`,
          ),
        ),
    ),
  );
  return card(
    "Chunk map",
    [`${count(map.chunks, "chunk")} in order of `, keyPattern(map.key)],
    element(
      "div.lanes",
      shards,
      measured &&
        lane(
          ["Size ", muted(`up to ${bytes(largest)}`)],
          map.ranges.map((part) =>
            block(part, { background: "var(--muted)", height: percent(part.bytes / largest) }, bytes(part.bytes)),
          ),
        ),
      map.zones.length > 0 &&
        lane(
          "Zones",
          map.zones.map((zone) =>
            Object.assign(block(zone, { background: "var(--good)" }, zone.zone), { textContent: zone.zone }),
          ),
        ),
      map.jumbo.length > 0 &&
        lane(
          "Jumbo",
          map.jumbo.map((chunk) => block(chunk, { background: "var(--critical)" }, `Jumbo chunk on ${chunk.shard}`)),
        ),
      element("div"),
      row(muted("MinKey"), push(muted("MaxKey"))),
    ),
  );
}

function heatCards(map) {
  const side = (title, kind) =>
    card(
      title,
      map[kind].documents > 0 && `about ${count(map[kind].documents, "document")}`,
      heatMap(map, kind),
      map[kind].documents > 0 && [
        shardRates(map, kind),
        table(
          ["Hottest chunks", "Shard", "Share"],
          map[kind].hottest.map((chunk) => [element("code", range(chunk)), chunk.shard, percent(chunk.share)]),
        ),
      ],
    );
  return [samplingNote(map), element("div.grid.wide", side("Writes", "writes"), side("Reads", "reads"))];
}

function reportContent(report) {
  const rows = report.candidates
    .filter((candidate, rank) => rank < MAX_CANDIDATES || candidate.current)
    .map((candidate) => [
      row(keyPattern(candidate.key), candidate.current && badge("current", "muted")),
      number(candidate.score),
      percent(candidate.hottestInsertShare),
      percent(candidate.targeting?.singleShardShare),
      percent(candidate.jumbo.dataShare),
      row(candidate.problems.map((problem) => badge(problem, "warning"))),
    ]);
  return [
    muted(
      `${count(report.documents.sampled, "document")} and ${count(report.queries.sampled, "query sample")}, projected to ${bytes(report.projectedBytes)} on ${report.shards} shards`,
    ),
    table(["Key", "Score", "Inserts on busiest shard", "Targeted queries", "Jumbo data", "Problems"], rows),
    element(
      "div",
      report.recommendation.map((sentence) => element("p", sentence)),
    ),
    rows.length > 0 && command(report.candidates[0].commands.join("\n")),
    element(
      "div",
      report.notes.map((note) => element("p.muted", note)),
    ),
    report.queries.total === 0 && [
      muted("To rank keys by your queries too, sample them first:"),
      command(
        `db.adminCommand({configureQueryAnalyzer: ${JSON.stringify(report.collection)}, mode: "full", samplesPerSecond: 10})`,
      ),
    ],
  ];
}

/** Creates a button that is disabled while its action runs. */
function action(text, work) {
  const control = button(text, async () => {
    Object.assign(control, { disabled: true, textContent: "Working…" });
    await work();
    Object.assign(control, { disabled: false, textContent: text });
  });
  return control;
}

export function collectionPage(ns) {
  const [findings, chunks, heat, broadcasts, report] = [
    "Cluster status",
    "Chunk map",
    "Heat map",
    "Broadcast queries",
    "Report",
  ].map((title) => new Panel(title));
  const decisions = new Panel();
  const period = element(
    "select",
    Object.entries(PERIODS).map(([seconds, text]) => new Option(text, seconds)),
  );
  const showHeat = () => heat.show(run("keyHeatMap", { ns, seconds: period.value }), heatCards);
  Object.assign(period, { ariaLabel: "Period", onchange: showHeat });
  let chunksDue = 0;
  const showChunks = (options, keepMillis) => {
    chunksDue = Date.now() + keepMillis;
    return chunks.show(run("chunkMap", { ns, ...options }), chunkCard);
  };
  return {
    nodes: [
      findings.node,
      chunks.node,
      row(period, push(action("Measure chunk sizes", () => showChunks({ sizes: true }, 8 * CHUNK_REFRESH_MILLIS)))),
      heat.node,
      decisions.node,
      broadcasts.node,
      card(
        "Shard key report",
        "samples the collection and simulates other keys; ostraka lab has more options",
        row(action("Compare shard keys", () => report.show(run("shardKeyReport", { ns }), reportContent))),
        report.node,
      ),
    ],
    refresh() {
      const overview = run("clusterOverview");
      return Promise.all([
        findings.show(overview, ({ problems, movements }) => [
          problems.filter((problem) => (problem.ns ?? ns) === ns).map(problemCard),
          movementsCard(movements.filter(({ subject }) => subject === ns)),
        ]),
        decisions.show(overview, ({ balancerDecisions = [] }) =>
          decisionsCard(balancerDecisions.filter((decision) => decision.ns === ns)),
        ),
        Date.now() >= chunksDue && showChunks({}, CHUNK_REFRESH_MILLIS),
        showHeat(),
        broadcasts.show(run("broadcastQueries"), ({ shapes }) =>
          broadcastsCard(shapes.filter((shape) => shape.ns === ns)),
        ),
      ]);
    },
  };
}
