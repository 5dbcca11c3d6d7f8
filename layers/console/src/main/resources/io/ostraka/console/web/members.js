// The pages of all processes and of one.
import { period } from "./address.js";
import { bytesAxis, lines } from "./charts.js";
import { samplingNote } from "./findings.js";
import { hostsCard } from "./hosts.js";
import { operationsCard } from "./operations.js";
import { poll } from "./feeds.js";
import { panel } from "./panel.js";
import { keyed } from "./patch.js";
import {
  badge,
  bar,
  bytes,
  card,
  count,
  dot,
  duration,
  element,
  hostColor,
  memberLink,
  missingNote,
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
  tile,
  tiles,
  verdict,
} from "./view.js";

const STATE_TONES = { DOWN: "critical", RECOVERING: "warning", SECONDARY: "muted" };
export const load = (item) => item.readsPerSecond + item.writesPerSecond;
export const allMembers = (cluster) => [
  ...cluster.routers,
  ...cluster.configServers,
  ...cluster.shards.flatMap(({ members }) => members),
];

/** Lists the hosts, and the routers and members that run on none. */
export const processes = (cluster) => [
  ...(cluster.hosts ?? []).map(({ host, reachable }) => ({ address: host, up: reachable })),
  ...allMembers(cluster)
    .filter(({ onHost }) => !onHost)
    .map(({ host, state }) => ({ address: host, up: state !== "DOWN" })),
];

// A file system can reserve space for other users, so its total size does not count.
const diskShare = (member) => member.diskUsedBytes / (member.diskUsedBytes + member.diskAvailableBytes);

export const fullestDisk = (members) =>
  members.filter((member) => member.diskTotalBytes > 0).sort((a, b) => diskShare(b) - diskShare(a))[0];

export function diskTile(label, member, named = false) {
  if (!(member?.diskTotalBytes > 0)) return tile(label, "–", "unknown");
  const writable = Math.max(0, member.diskAvailableBytes - (member.diskReserveBytes ?? 0));
  const tone = diskShare(member) > 0.85 ? "warning" : "";
  return tile(
    label,
    percent(diskShare(member)),
    [`${bytes(writable)} left for writes`, named && [" on ", memberLink(member.host)]],
    writable === 0 ? "critical" : tone,
  );
}

/** Returns the rate of commands since an earlier reply, unless the member has restarted or is down. */
function commandRate(member, before) {
  const seconds = (member.uptimeMillis - before?.uptimeMillis) / 1000;
  return seconds > 0 && number(Math.max(0, member.requests - before.requests) / seconds);
}

const stateBadge = ({ state }) => badge(state.toLowerCase(), STATE_TONES[state] ?? "good");
const lagBadge = ({ lagSeconds }) => lagSeconds > 0 && badge(`${duration(lagSeconds)} behind`, "warning");
const previousMembers = ({ previous }) => new Map(previous && allMembers(previous).map((each) => [each.host, each]));

/** Lists each replica set with its members, load and fullest disk, and the routers. */
export function serversCard({ shards, configServers, routers }) {
  const total = sum(shards, load);
  const line = (name, label, members, share) => {
    const disk = fullestDisk(members);
    return keyed(name, [
      label,
      members.map((member) => keyed(member.host, row(memberLink(member.host), stateBadge(member), lagBadge(member)))),
      share >= 0 && percent(share),
      disk && `${percent(diskShare(disk))} used, ${bytes(disk.diskAvailableBytes)} free`,
    ]);
  };
  return card(
    "Servers",
    count(shards.length, "shard"),
    table(
      ["Role", "Members", "Share of load", "Fullest disk"],
      [
        ...shards.map((shard) =>
          line(
            `shard ${shard.shard}`,
            row(shardName(shard.shard), shard.draining && badge("draining", "warning")),
            shard.members,
            load(shard) / total,
          ),
        ),
        line("config", "Config servers", configServers),
        line("routers", "Routers", routers),
      ],
    ),
  );
}

function memberRow(member, previous) {
  const rate = commandRate(member, previous.get(member.host));
  return [
    keyed(
      member.host,
      row(memberLink(member.host), stateBadge(member), lagBadge(member), rate && push(muted(`${rate} commands/s`))),
    ),
    member.diskTotalBytes > 0 &&
      row(
        bar([[diskShare(member), "var(--other)"]]),
        muted(`disk ${bytes(member.diskUsedBytes)} used, ${bytes(member.diskAvailableBytes)} free`),
      ),
  ];
}

/** Shows how far back `ostraka undo` can read. */
function undoCard(cluster) {
  const date = (millis) => new Date(millis).toLocaleString("en-GB");
  const primaries = allMembers(cluster).filter(({ state }) => state === "PRIMARY");
  const starts = primaries.flatMap(({ historyFrom }) => historyFrom ?? []);
  const start = Math.max(...starts);
  const backup = cluster.configServers.find(({ state }) => state === "PRIMARY")?.backup;
  const history = starts.length === 0 ? "unknown" : start > 0 ? `since ${date(start)}` : "complete";
  const since = backup?.restorableFrom ? `from ${date(backup.restorableFrom)} ` : "";
  const backups = backup ? `${since}to ${date(Math.max(...Object.values(backup.restorableUntil)))}` : "none reported";
  return card(
    "Undo",
    "the times that ostraka undo can return to",
    row(muted("Snapshot history"), push(history)),
    row(muted("Backups"), push(backups)),
  );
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
        muted("Documents/s:"),
        muted(dot("var(--reads)"), `${number(shard.readsPerSecond)} read`),
        muted(dot("var(--writes)"), `${number(shard.writesPerSecond)} written`),
      ),
      members(shard.members),
    ),
  );
  return [
    samplingNote(cluster),
    hostsCard(cluster),
    element("div.grid", shards),
    element(
      "div.grid",
      card("Routers", "", members(cluster.routers)),
      card("Config servers", "", members(cluster.configServers)),
      undoCard(cluster),
    ),
  ];
}

/** Returns the first member of each process. Those of a host or an embedded cluster share one, and its router is first. */
const byProcess = (members) =>
  [...Map.groupBy(members, ({ process }) => process).values()].map((shared) => ({
    ...shared[0],
    sharedBy: shared.length,
  }));

function processColor({ host, shard, sharedBy }) {
  if (sharedBy > 1) return hostColor(host);
  if (shard === undefined) return "var(--reads)";
  return shard === "config" ? "var(--other)" : shardColor(shard);
}

/** Draws the CPU and memory of a clusterResources reply, for all processes or for one host. */
function resourceCards(reply, host) {
  const shown = byProcess(reply.members).filter(
    ({ process }) => !host || reply.members.some((member) => member.host === host && member.process === process),
  );
  const missing = missingNote(
    "CPU and memory omit",
    reply.missingMembers.filter((each) => !host || each === host),
  );
  if (shown.length === 0) return missing;
  const series = (measure, dash) =>
    shown.map((process) => ({
      values: process[measure],
      stroke: processColor(process).replace(/var\((.*)\)/, "$1"),
      dash,
    }));
  const name = ({ host, shard, sharedBy }) => (sharedBy > 1 ? `${host} and its members` : (shard ?? "routers"));
  const legend = () =>
    [...new Map(shown.map((process) => [name(process), processColor(process)]))].map(([text, color]) =>
      muted(dot(color), text),
    );
  const [{ cores, memoryLimitBytes, heapLimitBytes }] = shown;
  const one = shown.length === 1;
  return [
    missing,
    element(
      "div.grid.wide",
      card(
        "CPU",
        one ? `cores in use, of ${cores}` : "cores in use by each process",
        lines("CPU", reply, series("cpuCores"), number),
        row(legend()),
      ),
      card(
        "Memory",
        one
          ? `resident, of ${bytes(memoryLimitBytes)}; dashed Java heap, of ${bytes(heapLimitBytes)}`
          : "resident, and dashed Java heap, of each process",
        lines("Memory", reply, [...series("residentBytes"), ...series("heapBytes", [4, 4])], bytes, bytesAxis),
        row(legend()),
      ),
    ),
  ];
}

export const resourcesPanel = (host) =>
  panel("CPU and memory", poll("clusterResources", { seconds: period() }), (reply) => resourceCards(reply, host));

export function membersPage() {
  const overview = poll("clusterOverview");
  return [
    panel("Cluster status", overview, (cluster) => topology(cluster, previousMembers(overview))),
    row(periodSelect()),
    resourcesPanel(),
  ];
}

function memberTiles(cluster, member, before) {
  const router = cluster.routers.includes(member);
  const shard = cluster.shards.find(({ members }) => members.includes(member))?.shard;
  const set = router ? "router" : `member of ${shard ?? "the config servers"}`;
  const state = tile("State", verdict(member.state.toLowerCase()), set, STATE_TONES[member.state] ?? "good");
  if (member.error) return [tiles(state), element("p.critical", member.error)];
  return tiles(
    state,
    tile("Uptime", duration(member.uptimeMillis / 1000), `version ${member.version}`),
    tile("Commands", `${commandRate(member, before) || "–"}/s`, "reads and writes"),
    tile("Connections", number(member.connections), count(member.openTransactions, "open transaction")),
    member.lagSeconds !== undefined && tile("Replication lag", `${number(member.lagSeconds)} s`, "behind the primary"),
    !router && diskTile("Disk", member),
  );
}

export function memberPage(host) {
  const overview = poll("clusterOverview");
  return [
    panel("Cluster status", overview, (cluster) => {
      const member = allMembers(cluster).find((each) => each.host === host);
      return member
        ? memberTiles(cluster, member, previousMembers(overview).get(host))
        : card(`${host} is not in this cluster`, "");
    }),
    row(periodSelect()),
    resourcesPanel(host),
    panel("Running operations", poll("clusterOperations"), (reply) =>
      operationsCard(reply, (each) => each.host === host),
    ),
  ];
}
