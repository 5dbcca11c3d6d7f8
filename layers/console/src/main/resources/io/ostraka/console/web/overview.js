import { heatMap, peak } from "./charts.js";
import { featureBadges, reversibleCard } from "./features.js";
import { isCritical, movementsCard, problemCard, samplingNote } from "./findings.js";
import { allMembers, diskShare, diskTile, load, resourceCards } from "./members.js";
import { Panel, run } from "./panel.js";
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
} from "./view.js";

/** The period over which clusterOverview measures load. */
const TILE_SECONDS = 10;
const MAX_OVERVIEW_COLLECTIONS = 10;

/** Shows commands, as the throughput chart does, and below them the documents of sharded collections. */
function rateTile(label, series, documents) {
  const rate = series ? number(sum(series.perSecond, (each) => each) / series.perSecond.length) : "–";
  return tile(label, `${rate}/s`, `${number(documents)} sharded docs/s`);
}

function summaryTiles(cluster, traffic) {
  const { shards, problems, movements } = cluster;
  const members = allMembers(cluster);
  const total = sum(shards, load);
  const busiest = shards.toSorted((a, b) => load(b) - load(a))[0];
  const [fullest] = members.filter((member) => member.diskTotalBytes > 0).sort((a, b) => diskShare(b) - diskShare(a));
  const severity = problems.some(isCritical) ? "critical" : "warning";
  return tiles(
    tile(
      "Health",
      problems.length ? count(problems.length, "problem") : "Healthy",
      `${members.filter(({ state }) => state !== "DOWN").length} of ${members.length} processes up`,
      problems.length ? severity : "good",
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
    diskTile("Fullest disk", fullest),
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
    .map((collection) => [
      [collectionLink(collection.ns), featureBadges(collection)],
      keyPattern(collection.key),
      number(collection.readsPerSecond),
      shares(collection, "readsPerSecond"),
      number(collection.writesPerSecond),
      shares(collection, "writesPerSecond"),
    ]);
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

function loadBusiest({ collections = [] }, seconds) {
  const names = collections
    .filter(load)
    .slice(0, 3)
    .map(({ ns }) => ns);
  return Promise.all(names.sort().map((ns) => run("keyHeatMap", { ns, seconds })));
}

function busiestCards(maps) {
  const kind = sum(maps, (map) => map.writes.documents - map.reads.documents) >= 0 ? "writes" : "reads";
  const maximum = Math.max(...maps.map((map) => peak(map, kind)));
  return (
    maps.length > 0 &&
    element(
      "div.grid.maps",
      maps.map((map) =>
        card(collectionLink(map.ns), [`${kind} by `, keyPattern(map.key)], heatMap(map, kind, { maximum })),
      ),
    )
  );
}

export function overviewPage() {
  const [summary, charts, resources] = ["Cluster status", "Traffic", "CPU and memory"].map((title) => new Panel(title));
  const heat = new Panel();
  const collections = new Panel();
  const period = periodSelect(() => page.refresh());
  const page = {
    nodes: [summary.node, row(period), ...[charts, heat, resources, collections].map(({ node }) => node)],
    refresh() {
      const overview = run("clusterOverview");
      const latest = run("clusterTraffic", { seconds: TILE_SECONDS }).catch(() => undefined);
      return Promise.all([
        summary.show(Promise.all([overview, latest]), ([cluster, traffic]) => [
          summaryTiles(cluster, traffic),
          cluster.problems.map(problemCard),
          movementsCard(cluster.movements),
        ]),
        charts.show(run("clusterTraffic", { seconds: period.value }), trafficCards),
        resources.show(run("clusterResources", { seconds: period.value }), resourceCards),
        heat.show(
          overview.then((cluster) => loadBusiest(cluster, period.value)),
          busiestCards,
        ),
        collections.show(overview, (cluster) => [
          samplingNote(cluster),
          collectionsCard(cluster, MAX_OVERVIEW_COLLECTIONS),
        ]),
      ]);
    },
  };
  return page;
}

export function collectionsPage() {
  const panel = new Panel("Cluster status");
  return {
    nodes: [panel.node],
    refresh: () =>
      panel.show(run("clusterOverview"), (cluster) => [
        samplingNote(cluster),
        collectionsCard(cluster),
        cluster.collections?.map(reversibleCard),
      ]),
  };
}
