// The cards that several pages show.
import { keyed } from "./patch.js";
import {
  badge,
  bar,
  bytes,
  card,
  collectionLink,
  command,
  count,
  duration,
  element,
  muted,
  number,
  push,
  row,
  serverNames,
  shapeLink,
  table,
  time,
} from "./view.js";

export const isCritical = ({ code }) => ["noPrimary", "memberDown", "hostAway", "blockedWrites"].includes(code);

/** Names what an item concerns. The entries of a global index appear under their collection. */
export const subject = ({ ns, globalIndex }, name = ns) => [name, globalIndex && muted(` global index ${globalIndex}`)];

/** Whether a problem is about a collection, or about no collection in particular. */
export const concerns = (problem, ns) => (problem.namespaces ?? [problem.ns ?? ns]).includes(ns);

export const shapeKey = ({ ns, command, filter, queryShapeHash }) =>
  JSON.stringify([ns, command, filter, queryShapeHash ?? ""]);

/** Turns the paths of runbooks in a server's text into links to the console's copies. */
export const withRunbooks = (text) =>
  text
    .split(/docs\/(runbooks\/[a-z-]+\.md)/)
    .map((part, i) =>
      i % 2 === 0 ? part : Object.assign(element("a", `docs/${part}`), { href: part, target: "_blank" }),
    );

export const remedy = (problem) => [
  problem.command && command(problem.command),
  problem.revert && [element("p.muted", "To revert it:"), command(problem.revert)],
];

export function problemCard(problem) {
  const section = element(
    `section.card.problem.${isCritical(problem) ? "critical" : "warning"}`,
    row(element("h2", problem.title), problem.ns && push(collectionLink(problem.ns))),
    element("p", withRunbooks(problem.detail)),
    problem.hosts && element("p.muted", `Reported by ${problem.hosts.join(", ")}.`),
    remedy(problem),
  );
  return keyed(`${problem.code} ${problem.ns} ${problem.command}`, section);
}

function progress({ unit, done, total, bytesPerSecond, secondsLeft }) {
  const amount =
    unit === "bytes" ? `${bytes(done)} of about ${bytes(total)}` : `${number(done)} of ${count(total, "chunk")}`;
  if (total > 0 && done >= total) return amount;
  const rate = bytesPerSecond === undefined ? "" : ` · ${bytes(bytesPerSecond)}/s`;
  return `${amount}${rate} · ${secondsLeft === undefined ? "time left unknown" : `about ${duration(Math.max(1, secondsLeft))} left`}`;
}

export function movementsCard(movements) {
  return (
    movements.length > 0 &&
    card(
      "Data movement",
      "",
      movements.map((movement) => [
        row(
          badge(movement.kind, "good"),
          element("h3", subject(movement, movement.subject)),
          muted(movement.description),
          push(progress(movement)),
        ),
        bar([[movement.done / movement.total, "var(--good)"]]),
        muted(`Waiting for ${movement.waitingFor}.`),
        movement.command && command(movement.command),
      ]),
    )
  );
}

export function decisionsCard(decisions) {
  const rows = decisions.map((decision) =>
    keyed(`${decision.time} ${decision.ns}`, [
      time(decision.time),
      subject(decision, collectionLink(decision.ns)),
      badge(decision.reason, "muted"),
      [element("p", decision.description), muted(decision.detail)],
    ]),
  );
  return (
    rows.length > 0 &&
    card("Balancer decisions", "newest first", table(["Time", "Collection", "Reason", "Decision"], rows))
  );
}

export const broadcastAdvice = (shape) => [
  element("p", `Broadcast because ${shape.cause}.`),
  shape.globalIndexCommand && [element("p.muted", shape.globalIndexRemedy), command(shape.globalIndexCommand)],
  muted(shape.remedy),
  !shape.unfiltered && command(shape.remedyCommand),
];

export function broadcastsCard(shapes, title = "Broadcast queries") {
  const rows = shapes.map((shape) =>
    keyed(shapeKey(shape), [
      [element("p", collectionLink(shape.ns)), shapeLink(shape)],
      number(shape.count),
      duration(shape.totalMicros / 1e6),
      duration(shape.totalMicros / 1e6 / shape.count),
      broadcastAdvice(shape),
    ]),
  );
  return card(
    title,
    "costliest first, from all routers",
    table(
      ["Query shape", "Count", "Total time", "Mean", "Cause and remedy"],
      rows,
      "No query was broadcast in the last ten minutes.",
    ),
  );
}

export function samplingNote({ unsampledMembers }) {
  return (
    unsampledMembers.length > 0 &&
    element(
      "p.warning",
      `Load figures omit ${serverNames(unsampledMembers).join(", ")}: unreachable, or keySampling is off.`,
    )
  );
}
