import { heatMap, shardRates } from "./charts.js";
import { featureCards } from "./features.js";
import { broadcastsCard, decisionsCard, movementsCard, problemCard, samplingNote } from "./findings.js";
import { Panel, run } from "./panel.js";
import { reportContent } from "./report.js";
import {
  button,
  bytes,
  card,
  count,
  element,
  keyPattern,
  muted,
  percent,
  periodSelect,
  push,
  range,
  row,
  shardColor,
  shardName,
  styled,
  table,
} from "./view.js";

const CHUNK_REFRESH_MILLIS = 15000;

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
            { background: shardColor(shard), height: `${100 * Math.max(0.1, part.owners[shard] / part.chunks)}%` },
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
            block(part, { background: "var(--muted)", height: `${(100 * part.bytes) / largest}%` }, bytes(part.bytes)),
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

function heatCards(map, onZoom) {
  const side = (title, kind) =>
    card(
      title,
      map[kind].documents > 0 && `about ${count(map[kind].documents, "document")}`,
      heatMap(map, kind, { onZoom }),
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
  const zooms = [];
  const period = periodSelect(() => {
    zooms.length = 0;
    showHeat();
  });
  const zoomOut = button("Zoom out", () => {
    zooms.pop();
    showHeat();
  });
  const zoomIn = (selection) => {
    zooms.push(selection);
    showHeat();
  };
  function showHeat() {
    zoomOut.hidden = zooms.length === 0;
    return heat.show(run("keyHeatMap", { ns, seconds: period.value, ...zooms.at(-1) }), (map) =>
      heatCards(map, zoomIn),
    );
  }
  let chunksDue = 0;
  const showChunks = (options, keepMillis) => {
    chunksDue = Date.now() + keepMillis;
    return chunks.show(run("chunkMap", { ns, ...options }), chunkCard);
  };
  return {
    nodes: [
      findings.node,
      chunks.node,
      row(
        period,
        zoomOut,
        push(action("Measure chunk sizes", () => showChunks({ sizes: true }, 8 * CHUNK_REFRESH_MILLIS))),
      ),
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
        findings.show(overview, ({ problems, movements, collections }) => [
          problems.filter((problem) => (problem.ns ?? ns) === ns).map(problemCard),
          movementsCard(movements.filter(({ subject }) => subject === ns)),
          featureCards(ns, collections),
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
