// The pages of all query shapes and of one.
import { lines, micros, perSecond } from "./charts.js";
import { broadcastsCard } from "./findings.js";
import { operationsCard } from "./operations.js";
import { Panel, run } from "./panel.js";
import { shapesCard } from "./traffic.js";
import {
  card,
  collectionLink,
  element,
  keyPattern,
  missingNote,
  muted,
  number,
  percent,
  row,
  sum,
  tile,
  tiles,
} from "./view.js";

export function queriesPage() {
  const shapes = new Panel("Query shapes");
  const broadcasts = new Panel("Broadcast queries");
  return {
    nodes: [shapes.node, broadcasts.node],
    refresh: () =>
      Promise.all([
        shapes.show(run("clusterTraffic"), (reply) => [
          missingNote("The list omits", reply.missingRouters),
          shapesCard(reply.shapes),
        ]),
        broadcasts.show(run("broadcastQueries"), (reply) => broadcastsCard(reply.shapes)),
      ]),
  };
}

function shapeCards(traffic, shape) {
  if (!shape) return muted("This shape is not among the 50 costliest of the last five to ten minutes.");
  const seconds = (traffic.end - traffic.historyStart) / 1000 / shape.counts.length;
  const period = { start: traffic.historyStart, end: traffic.end };
  const draw = (title, note, values, format) =>
    card(title, note, lines(title, period, [{ values, stroke: "--updates" }], format));
  return [
    missingNote("These figures omit", traffic.missingRouters),
    tiles(
      tile("Count", number(shape.count), "last five to ten minutes"),
      tile("Mean latency", micros(shape.totalMicros / shape.count), "without getMore"),
      tile("Slowest", shape.maxMicros === undefined ? "–" : micros(shape.maxMicros), "one command"),
      tile(
        "Total time",
        micros(shape.totalMicros),
        `${percent(shape.totalMicros / sum(traffic.shapes, (each) => each.totalMicros))} of the costliest shapes`,
      ),
    ),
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
  const matches = (shape) => ["ns", "command", "filter"].every((field) => shape[field] === wanted[field]);
  const [heading, figures, broadcasts, operations] = [
    "Cluster status",
    "Query shape",
    "Broadcast queries",
    "Running operations",
  ].map((title) => new Panel(title));
  return {
    nodes: [heading.node, figures.node, broadcasts.node, operations.node],
    refresh: () =>
      Promise.all([
        heading.show(run("clusterOverview"), ({ collections }) => shapeHeading(wanted, collections)),
        figures.show(run("clusterTraffic", { history: true }), (reply) =>
          shapeCards(reply, reply.shapes.find(matches)),
        ),
        broadcasts.show(run("broadcastQueries"), ({ shapes }) => {
          // Broadcasts are recorded by their normalized filter, which can differ from the text of the command.
          const exact = shapes.filter(matches);
          const related = shapes.filter(({ ns, command }) => ns === wanted.ns && command === wanted.command);
          return (
            related.length > 0 &&
            broadcastsCard(
              exact.length > 0 ? exact : related,
              exact.length > 0 ? "This shape is broadcast" : `Broadcasts of ${wanted.command} on this collection`,
            )
          );
        }),
        operations.show(run("clusterOperations"), (reply) =>
          operationsCard(
            reply,
            ({ ns, name }) => ns === wanted.ns && name === wanted.command,
            `Running ${wanted.command} commands on this collection`,
          ),
        ),
      ]),
  };
}
