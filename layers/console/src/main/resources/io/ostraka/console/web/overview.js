import { period } from "./address.js";
import { heatMap, peak } from "./heat.js";
import { hostsCard } from "./hosts.js";
import { featureBadges, reversibleCard } from "./features.js";
import { isCritical, movementsCard, problemCard, samplingNote } from "./findings.js";
import { allMembers, diskTile, fullestDisk, load, processes, resourcesPanel, serversCard } from "./members.js";
import { poll } from "./feeds.js";
import { panel } from "./panel.js";
import { keyed } from "./patch.js";
import { rejectionsCard } from "./rejections.js";
import { trafficCards } from "./traffic.js";
import {
  bar,
  card,
  collectionLink,
  command,
  count,
  element,
  keyPattern,
  number,
  percent,
  periodSelect,
  row,
  shardColor,
  sum,
  table,
  tile,
  tiles,
  verdict,
} from "./view.js";

/** The period over which clusterOverview measures load. */
const TILE_SECONDS = 10;
const MAX_OVERVIEW_COLLECTIONS = 10;
const MAX_HEAT_MAPS = 3;

/** Shows commands, as the throughput chart does, and below them the documents of sharded collections. */
function rateTile(label, series, documents) {
  const rate = series ? number(sum(series.perSecond, (each) => each) / series.perSecond.length) : "–";
  return tile(label, `${rate}/s`, `${number(documents)} sharded docs/s`);
}

function summaryTiles(cluster, traffic) {
  const { shards, problems, replicaSets = [] } = cluster;
  const movements = [...cluster.movements, ...replicaSets.filter(({ move }) => move)];
  const members = allMembers(cluster);
  const total = sum(shards, load);
  const busiest = shards.toSorted((a, b) => load(b) - load(a))[0];
  const all = processes(cluster);
  const degraded = members.some(({ state }) => state === "DOWN");
  const health = problems.length ? count(problems.length, "problem") : degraded ? "Degraded" : "Healthy";
  const severity = problems.some(isCritical) ? "critical" : "warning";
  return tiles(
    tile(
      "Health",
      verdict(health),
      `${all.filter(({ up }) => up).length} of ${all.length} processes up`,
      health === "Healthy" ? "good" : severity,
    ),
    rateTile(
      "Read commands",
      traffic?.reads,
      sum(shards, (shard) => shard.readsPerSecond),
    ),
    rateTile(
      "Write commands",
      traffic?.writes,
      sum(shards, (shard) => shard.writesPerSecond),
    ),
    tile(
      "Busiest shard",
      total ? busiest.shard : "–",
      total ? `${percent(load(busiest) / total)} of load; ${percent(1 / shards.length)} is even` : "no sampled load",
    ),
    diskTile("Fullest disk", fullestDisk(members), true),
    tile(
      "Moving",
      movements.length ? count(movements.length, "operation") : "Nothing",
      `balancer ${{ true: "on", false: "off" }[cluster.balancerEnabled] ?? "unknown"}`,
    ),
  );
}

function collectionsCard({ collections }, limit = Infinity) {
  if (!collections) return card("Sharded collections", "unknown while the config servers have no primary");
  const shares = (collection, rate) =>
    bar(
      collection.byShard.map((part) => [
        part[rate] / collection[rate],
        shardColor(part.shard),
        `${part.shard}: ${number(part[rate])}/s`,
      ]),
    );
  const rows = collections
    .slice(0, limit)
    .toSorted((a, b) => a.ns.localeCompare(b.ns))
    .map((collection) =>
      keyed(collection.ns, [
        [collectionLink(collection.ns), featureBadges(collection)],
        keyPattern(collection.key),
        number(collection.readsPerSecond),
        shares(collection, "readsPerSecond"),
        number(collection.writesPerSecond),
        shares(collection, "writesPerSecond"),
      ]),
    );
  return card(
    "Sharded collections",
    `${collections.length > limit ? `the ${limit} busiest; ` : ""}rates are documents per second`,
    table(
      ["Collection", "Shard key", "Read", "By shard", "Written", "By shard"],
      rows,
      "No collection is sharded yet.",
    ),
    rows.length === 0 && command('sh.shardCollection("DB.COLLECTION", {FIELD: "hashed"})'),
  );
}

function busiestCards(maps) {
  const kind = sum(maps, (map) => map.writes.documents - map.reads.documents) >= 0 ? "writes" : "reads";
  const maximum = Math.max(...maps.map((map) => peak(map, kind)));
  return element(
    "div.grid.maps",
    maps.map((map) =>
      card(collectionLink(map.ns), [`${kind} by `, keyPattern(map.key)], heatMap(map, kind, { maximum })),
    ),
  );
}

/** Shows the maps that have loaded, with the age of the oldest. */
function busiestPanel({ collections = [] }) {
  const feeds = collections
    .filter(load)
    .slice(0, MAX_HEAT_MAPS)
    .map(({ ns }) => ns)
    .sort()
    .map((ns) => poll("keyHeatMap", { ns, seconds: period() }, { use: "whole" }))
    .filter(({ reply }) => reply);
  const [oldest] = feeds.toSorted((a, b) => a.receivedAt - b.receivedAt);
  return oldest && panel("Heat maps", oldest, () => busiestCards(feeds.map(({ reply }) => reply)));
}

export function overviewPage() {
  const overview = poll("clusterOverview");
  const latest = poll("clusterTraffic", { seconds: TILE_SECONDS }, { use: "tiles" });
  return [
    panel("Cluster status", overview, (cluster) => [
      summaryTiles(cluster, latest.stale && !overview.stale ? undefined : latest.reply),
      cluster.problems.map(problemCard),
      rejectionsCard(cluster.rejections),
      movementsCard(cluster.movements),
      hostsCard(cluster),
    ]),
    row(periodSelect()),
    panel("Traffic", poll("clusterTraffic", { seconds: period() }), trafficCards),
    overview.reply && [busiestPanel(overview.reply), panel("Servers", overview, serversCard)],
    resourcesPanel(),
    overview.reply &&
      panel("Collections", overview, (cluster) => [
        samplingNote(cluster),
        collectionsCard(cluster, MAX_OVERVIEW_COLLECTIONS),
      ]),
  ];
}

export const collectionsPage = () =>
  panel("Collections", poll("clusterOverview"), (cluster) => [
    samplingNote(cluster),
    collectionsCard(cluster),
    cluster.collections?.map(reversibleCard),
  ]);
