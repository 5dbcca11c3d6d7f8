import { heatMap, peak } from "./charts.js";
import { broadcastsCard, decisionsCard, isCritical, movementsCard, problemCard, samplingNote } from "./findings.js";
import { Panel, run } from "./panel.js";
import { shapesCard, trafficCards } from "./traffic.js";
import {
  badge,
  bar,
  bytes,
  card,
  collectionLink,
  command,
  count,
  dot,
  duration,
  element,
  keyPattern,
  muted,
  number,
  percent,
  periodSelect,
  push,
  row,
  shardColor,
  shardName,
  sum,
  table,
} from "./view.js";

const STATE_TONES = { DOWN: "critical", RECOVERING: "warning", SECONDARY: "muted" };
const load = (item) => item.readsPerSecond + item.writesPerSecond;
const allMembers = (cluster) => [
  ...cluster.routers,
  ...cluster.configServers,
  ...cluster.shards.flatMap(({ members }) => members),
];
const tile = (label, value, note, tone = "") =>
  element("div.card", muted(label), element(`strong.${tone}`, value), muted(note));

// A file system can reserve space for other users. Earlier releases do not report that.
const available = (member) => member.diskAvailableBytes ?? member.diskTotalBytes - member.diskUsedBytes;
const diskShare = (member) => member.diskUsedBytes / (member.diskUsedBytes + available(member));
const writableBytes = (member) => Math.max(0, available(member) - (member.diskReserveBytes ?? 0));

function diskTile(members) {
  const [fullest] = members.filter((member) => member.diskTotalBytes > 0).sort((a, b) => diskShare(b) - diskShare(a));
  if (!fullest) return tile("Fullest disk", "–", "unknown");
  const tone = diskShare(fullest) > 0.85 ? "warning" : "";
  return tile(
    "Fullest disk",
    percent(diskShare(fullest)),
    `${bytes(writableBytes(fullest))} left for writes`,
    writableBytes(fullest) === 0 ? "critical" : tone,
  );
}

function tiles(cluster) {
  const { shards, problems, movements } = cluster;
  const members = allMembers(cluster);
  const total = sum(shards, load);
  const busiest = shards.toSorted((a, b) => load(b) - load(a))[0];
  const severity = problems.some(isCritical) ? "critical" : "warning";
  return element(
    "div.grid.tiles",
    tile(
      "Health",
      problems.length ? count(problems.length, "problem") : "Healthy",
      `${members.filter(({ state }) => state !== "DOWN").length} of ${members.length} processes up`,
      problems.length ? severity : "good",
    ),
    tile("Reads", `${number(sum(shards, (shard) => shard.readsPerSecond))}/s`, "sharded documents"),
    tile("Writes", `${number(sum(shards, (shard) => shard.writesPerSecond))}/s`, "sharded documents"),
    tile(
      "Busiest shard",
      total ? busiest.shard : "–",
      total ? `${percent(load(busiest) / total)} of load; ${percent(1 / shards.length)} is even` : "no sampled load",
    ),
    diskTile(members),
    tile(
      "Moving",
      movements.length ? count(movements.length, "operation") : "Nothing",
      `balancer ${{ true: "on", false: "off" }[cluster.balancerEnabled] ?? "unknown"}`,
    ),
  );
}

function memberRow(member, previous) {
  const before = previous.get(member.host);
  const seconds = (member.uptimeMillis - before?.uptimeMillis) / 1000;
  const line = row(
    element("code", member.host),
    badge(member.state.toLowerCase(), STATE_TONES[member.state] ?? "good"),
    member.lagSeconds > 0 && badge(`${duration(member.lagSeconds)} behind`, "warning"),
    seconds > 0 && push(muted(`${number(Math.max(0, member.requests - before.requests) / seconds)} requests/s`)),
  );
  line.title = member.error ?? `Version ${member.version}, up for ${duration(member.uptimeMillis / 1000)}`;
  return [
    line,
    member.diskTotalBytes > 0 &&
      row(
        bar([[diskShare(member), "var(--other)"]]),
        muted(`disk ${bytes(member.diskUsedBytes)} used, ${bytes(available(member))} free`),
      ),
  ];
}

function topology(cluster, previous) {
  const members = (list) => list.map((member) => memberRow(member, previous));
  const highest = Math.max(...cluster.shards.map(load));
  const shards = cluster.shards.map((shard) =>
    element(
      "section.card",
      row(
        element("h2", shardName(shard.shard)),
        shard.draining && badge("draining", "warning"),
        shard.zones?.map((zone) => badge(zone, "muted")),
      ),
      bar([
        [shard.readsPerSecond / highest, "var(--reads)"],
        [shard.writesPerSecond / highest, "var(--writes)"],
      ]),
      row(
        muted(dot("var(--reads)"), `${number(shard.readsPerSecond)} reads/s`),
        muted(dot("var(--writes)"), `${number(shard.writesPerSecond)} writes/s`),
      ),
      members(shard.members),
    ),
  );
  return [
    samplingNote(cluster),
    element("div.grid", shards),
    element(
      "div.grid",
      card("Routers", "", members(cluster.routers)),
      card("Config servers", "", members(cluster.configServers)),
    ),
  ];
}

function collectionsCard({ collections }) {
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
    .toSorted((a, b) => a.ns.localeCompare(b.ns))
    .map((collection) => [
      collectionLink(collection.ns),
      keyPattern(collection.key),
      number(collection.readsPerSecond),
      shares(collection, "readsPerSecond"),
      number(collection.writesPerSecond),
      shares(collection, "writesPerSecond"),
    ]);
  return card(
    "Sharded collections",
    "",
    table(
      ["Collection", "Shard key", "Reads/s", "Reads by shard", "Writes/s", "Writes by shard"],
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
  const summary = new Panel("Cluster status");
  const heat = new Panel();
  const details = new Panel();
  const broadcasts = new Panel("Broadcast queries");
  let previous = new Map();
  const charts = new Panel("Traffic");
  const shapes = new Panel();
  const period = periodSelect(() => page.refresh());
  const page = {
    nodes: [summary.node, row(period), ...[charts, heat, details, shapes, broadcasts].map(({ node }) => node)],
    refresh() {
      const traffic = run("clusterTraffic", { seconds: period.value });
      const overview = run("clusterOverview");
      return Promise.all([
        summary.show(overview, (cluster) => [
          tiles(cluster),
          cluster.problems.map(problemCard),
          movementsCard(cluster.movements),
        ]),
        details.show(overview, (cluster) => {
          const content = [
            topology(cluster, previous),
            collectionsCard(cluster),
            decisionsCard(cluster.balancerDecisions ?? []),
          ];
          previous = new Map(allMembers(cluster).map((member) => [member.host, member]));
          return content;
        }),
        charts.show(traffic, trafficCards),
        shapes.show(traffic, (reply) => shapesCard(reply.shapes)),
        heat.show(
          overview.then((cluster) => loadBusiest(cluster, period.value)),
          busiestCards,
        ),
        broadcasts.show(run("broadcastQueries"), (reply) => broadcastsCard(reply.shapes)),
      ]);
    },
  };
  return page;
}
