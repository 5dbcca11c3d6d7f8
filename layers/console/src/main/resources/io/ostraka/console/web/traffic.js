// The cards that show a clusterTraffic reply.
import { lines, micros, perSecond } from "./charts.js";
import { bar, card, dot, element, number, shapeLink, table } from "./view.js";

const KINDS = ["reads", "writes"];

export function trafficCards(traffic) {
  const series = (measure, dash) =>
    KINDS.map((kind) => ({ values: traffic[kind][measure], stroke: `--${kind}`, dash }));
  const legend = (note) => [KINDS.map((kind) => [dot(`var(--${kind})`), `${kind}\u2003`]), note];
  return [
    traffic.missingRouters.length > 0 &&
      element("p.warning", `These charts omit ${traffic.missingRouters.join(", ")}, which did not reply.`),
    element(
      "div.grid.wide",
      card(
        "Throughput",
        legend("commands on all routers"),
        lines("Throughput", traffic, series("perSecond"), perSecond),
      ),
      card(
        "Latency",
        legend("p99, and dashed p50"),
        lines("Latency", traffic, [...series("p99Micros"), ...series("p50Micros", [4, 4])], micros),
      ),
    ),
  ];
}

export function shapesCard(shapes) {
  const rows = shapes.map((shape) => [
    shape.ns,
    shapeLink(shape),
    number(shape.count),
    micros(shape.totalMicros / shape.count),
    micros(shape.totalMicros),
    bar([[shape.totalMicros / shapes[0].totalMicros, "var(--reads)"]]),
  ]);
  return card(
    "Costliest query shapes",
    "last five to ten minutes",
    table(["Collection", "Query shape", "Count", "Mean", "Total time", ""], rows, "No query has run lately."),
  );
}
