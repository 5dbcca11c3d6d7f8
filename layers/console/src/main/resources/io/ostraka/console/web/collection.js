import { address, choose, period } from "./address.js";
import { heatMap, shardRates } from "./heat.js";
import { featureCards } from "./features.js";
import { broadcastsCard, concerns, decisionsCard, movementsCard, problemCard, samplingNote } from "./findings.js";
import { onDemand, poll } from "./feeds.js";
import { panel } from "./panel.js";
import { keyed } from "./patch.js";
import { reportContent } from "./report.js";
import {
  age,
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
  time,
} from "./view.js";

const CHUNK_REFRESH_MILLIS = 15000;
const ZOOM_FIELDS = ["seconds", "end", "min", "max"];

/** Draws a chunkMap reply. Without sizes of its own, it takes those of a measurement of the same ranges. */
function chunkCard(map, measurement) {
  const block = (part, style, title) =>
    styled(
      "span",
      { left: `${(100 * part.position) / map.chunks}%`, width: `${(100 * part.chunks) / map.chunks}%`, ...style },
      `${range(part)}\n${title}`,
    );
  const lane = (label, blocks) => [element("div", label), element("div.lane", blocks)];
  const layout = ({ ranges }) => JSON.stringify(ranges.map(range));
  const measured = [map, measurement.reply].find(
    (each) => each?.ranges[0].bytes !== undefined && layout(each) === layout(map),
  );
  const largest = Math.max(0, ...(measured?.ranges.map((part) => part.bytes) ?? []));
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
          [
            "Size ",
            muted(
              largest > 0 ? `up to ${bytes(largest)}` : "all chunks are empty",
              measured !== map && `, as of ${age(measurement)}`,
            ),
          ],
          measured.ranges.map((part) =>
            block(
              part,
              { background: "var(--muted)", height: `${(100 * part.bytes) / Math.max(1, largest)}%` },
              bytes(part.bytes),
            ),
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
      heatMap(map, kind, { onZoom: choose }),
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

/** Returns the fields of a zoom's bound, or nothing if it is not a document. */
function boundFields(json) {
  try {
    const bound = JSON.parse(json);
    return bound?.constructor === Object ? Object.keys(bound) : undefined;
  } catch {
    return undefined;
  }
}

function rejectedZoomNote({ min, max }, key) {
  const [from, to] = [min, max].map((bound) => JSON.stringify(boundFields(bound)));
  const otherKey = from && from === to && from !== JSON.stringify(Object.keys(key));
  const cause = otherKey ? "The zoom does not fit the current shard key" : "The zoom in this link is malformed";
  return element("p.warning", `${cause}, so the maps show all keys.`);
}

/** Shows the heat maps with the zoom of the address, or without it if the router rejects it. */
function heatPanels(ns) {
  const zoom = Object.fromEntries(Object.entries(address()).filter(([name]) => ZOOM_FIELDS.includes(name)));
  const zoomed = Object.keys(zoom).length > 0;
  const whole = { ns, seconds: period() };
  const feed = poll("keyHeatMap", { ...whole, ...zoom });
  const rejected = zoomed && feed.error?.status === 400;
  const shown = rejected ? poll("keyHeatMap", whole, { use: "whole" }) : feed;
  const end = Number(zoom.end);
  const times = !rejected && end > 0 ? `${time(end - 1000 * (zoom.seconds ?? period()))} to ${time(end)}` : undefined;
  return [
    keyed("period", row(periodSelect(times), zoomed && button("Zoom out", () => choose({})))),
    rejected && shown.reply && rejectedZoomNote(zoom, shown.reply.key),
    panel("Heat map", shown, heatCards),
  ];
}

/** A disabled button would lose the focus, so this one only ignores clicks while its command runs. */
const action = (text, { busy }, start) =>
  Object.assign(button(busy ? "Working…" : text, busy ? null : start), { ariaDisabled: busy });

export function collectionPage(ns) {
  const overview = poll("clusterOverview");
  const [sizes, measure] = onDemand("chunkMap", { ns, sizes: true });
  const [report, compare] = onDemand("shardKeyReport", { ns });
  const chunks = poll("chunkMap", { ns }, { pollMillis: CHUNK_REFRESH_MILLIS });
  const status = panel("Cluster status", overview, ({ problems, movements, collections }) => [
    problems.filter((problem) => concerns(problem, ns)).map(problemCard),
    movementsCard(movements.filter(({ subject }) => subject === ns)),
    featureCards(ns, collections),
  ]);
  const reportCard = card(
    "Shard key report",
    "samples the collection and simulates other keys; ostraka lab has more options",
    row(action("Compare shard keys", report, compare)),
    panel("Report", report, reportContent),
  );
  if (chunks.error?.status === 404) {
    const reason = chunks.error.message.trim();
    return reason.endsWith("does not exist") ? card(reason, "") : [status, card(reason, ""), reportCard];
  }
  return [
    status,
    panel("Chunk map", chunks, (map) => [
      chunkCard(map, sizes),
      map.ranges[0].bytes === undefined &&
        row(
          sizes.error && element("p.critical", sizes.error.message),
          push(action("Measure chunk sizes", sizes, measure)),
        ),
    ]),
    heatPanels(ns),
    overview.reply &&
      panel("Balancer decisions", overview, ({ balancerDecisions = [] }) =>
        decisionsCard(balancerDecisions.filter((decision) => decision.ns === ns)),
      ),
    panel("Broadcast queries", poll("broadcastQueries"), ({ shapes }) =>
      broadcastsCard(shapes.filter((shape) => shape.ns === ns)),
    ),
    reportCard,
  ];
}
