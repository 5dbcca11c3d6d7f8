// The pages of all query shapes and of one.
import { lines, micros, perSecond, sinceStart } from "./charts.js";
import { broadcastAdvice, broadcastsCard, remedy, shapeKey } from "./findings.js";
import { operationsCard } from "./operations.js";
import { poll } from "./feeds.js";
import { panel } from "./panel.js";
import { keyed } from "./patch.js";
import { rejectionsCard } from "./rejections.js";
import {
  age,
  bar,
  card,
  collectionLink,
  element,
  keyPattern,
  missingNote,
  muted,
  number,
  percent,
  row,
  shapeLink,
  sum,
  table,
  tile,
  tiles,
} from "./view.js";

/** The default threshold of the slow log. */
const SLOW_MICROS = 100000;
const FREQUENT_COUNT = 1000;

const problemsOf = (shape, problems = []) =>
  problems.filter(({ queryShapeHashes }) => queryShapeHashes?.includes(shape.queryShapeHash));

/** A shape has no count if only the later batches of its cursors fall into the period. */
const mean = ({ totalMicros, count }) => (count > 0 ? micros(totalMicros / count) : "–");

/** Shows what the cluster knows about the cost of a shape, with the commands that reduce it. */
function advice(shape) {
  const [overview, broadcasts] = [poll("clusterOverview"), poll("broadcastQueries")];
  const broadcast = broadcasts.reply?.shapes.find((each) => shapeKey(each) === shapeKey(shape));
  const found = [
    ...problemsOf(shape, overview.reply?.problems).map((problem) =>
      keyed(
        problem.command,
        element("div.advice", element("p.warning", `${problem.title}.`), muted(problem.detail), remedy(problem)),
      ),
    ),
    broadcast && element("div.advice", broadcastAdvice(broadcast)),
  ].filter(Boolean);
  const stale = [overview, broadcasts].find((feed) => feed.stale);
  return [
    found.length > 0
      ? found
      : overview.reply && broadcasts.reply
        ? muted(generalAdvice(shape))
        : muted("Not known yet."),
    stale && element("p.muted", `As of ${age(stale)}.`),
  ];
}

function generalAdvice({ command, count, totalMicros }) {
  if (totalMicros / Math.max(1, count) < SLOW_MICROS) {
    return count < FREQUENT_COUNT
      ? "No problem was found."
      : "No problem was found. The cost comes from the count, so batch it or run it less often.";
  }
  return command === "insert"
    ? "Large batches take long. Otherwise, the slow log shows what it waited for."
    : 'No broadcast or missing index was found. explain("executionStats") shows its plan, and the slow log its waits.';
}

function shapesCard(shapes) {
  const rows = shapes.map((shape) =>
    keyed(shapeKey(shape), [
      [element("p", shape.ns), shapeLink(shape)],
      number(shape.count),
      mean(shape),
      [micros(shape.totalMicros), bar([[shape.totalMicros / shapes[0].totalMicros, "var(--reads)"]])],
      advice(shape),
    ]),
  );
  return card(
    "Costliest query shapes",
    "last five to ten minutes",
    table(["Query shape", "Count", "Mean", "Total time", "Cause and remedy"], rows, "No query has run lately."),
  );
}

const rejectionsPanel = (selects = () => true) =>
  panel("Rejections", poll("clusterOverview"), ({ rejections }) => rejectionsCard(rejections.filter(selects)));

export const queriesPage = () => [
  rejectionsPanel(),
  panel("Query shapes", poll("clusterTraffic"), (reply) => [
    missingNote("The list omits", reply.missingRouters),
    shapesCard(reply.shapes),
  ]),
  panel("Broadcast queries", poll("broadcastQueries"), (reply) => broadcastsCard(reply.shapes)),
];

function shapeCards(traffic, shape) {
  if (!shape) return muted("This shape is not among the 50 costliest of the last five to ten minutes.");
  const seconds = (traffic.end - traffic.historyStart) / 1000 / shape.counts.length;
  const period = { start: traffic.historyStart, end: traffic.end };
  const draw = (title, note, values, format) =>
    card(
      title,
      note,
      lines(title, period, [{ values: sinceStart(values, period, "routers"), stroke: "--updates" }], format),
    );
  return [
    missingNote("These figures omit", traffic.missingRouters),
    tiles(
      tile("Count", number(shape.count), "last five to ten minutes"),
      tile("Mean latency", mean(shape), "with all batches"),
      tile("Slowest", shape.maxMicros === undefined ? "–" : micros(shape.maxMicros), "one command"),
      tile(
        "Total time",
        micros(shape.totalMicros),
        `${percent(shape.totalMicros / sum(traffic.shapes, (each) => each.totalMicros))} of the costliest shapes`,
      ),
    ),
    card("Cause and remedy", "", advice(shape)),
    element(
      "div.grid.wide",
      draw(
        "Throughput",
        "commands on all routers",
        shape.counts.map((count) => count / seconds),
        perSecond,
      ),
      draw(
        "Latency",
        "mean",
        shape.counts.map((count, i) => (count ? shape.micros[i] / count : null)),
        micros,
      ),
    ),
  ];
}

function shapeHeading({ ns, command, filter }, collections = []) {
  const key = collections.find((collection) => collection.ns === ns)?.key;
  return card(
    element("code.headline", `${command} ${filter}`),
    "",
    key ? row(collectionLink(ns), muted("sharded by ", keyPattern(key))) : row(ns),
  );
}

export function shapePage(wanted) {
  // An address without a hash selects by the shape's text.
  const matches = (shape) =>
    shapeKey(shape) === shapeKey({ ...wanted, queryShapeHash: wanted.queryShapeHash ?? shape.queryShapeHash });
  return [
    shapeHeading(wanted, poll("clusterOverview").reply?.collections),
    rejectionsPanel(({ queryShapeHash }) => queryShapeHash === wanted.queryShapeHash),
    panel("Query shape", poll("clusterTraffic", { history: true }, { use: "history" }), (reply) =>
      shapeCards(reply, reply.shapes.find(matches)),
    ),
    panel(
      "Broadcast queries",
      poll("broadcastQueries"),
      ({ shapes }) => shapes.some(matches) && broadcastsCard(shapes.filter(matches), "This shape is broadcast"),
    ),
    panel("Running operations", poll("clusterOperations"), (reply) =>
      operationsCard(
        reply,
        ({ ns, name }) => ns === wanted.ns && name === wanted.command,
        `Running ${wanted.command} commands on this collection`,
      ),
    ),
  ];
}
