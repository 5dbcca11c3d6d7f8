// The tenants that use the most time, operations and space.
import { micros } from "./charts.js";
import { problemCard } from "./findings.js";
import { poll } from "./feeds.js";
import { panel } from "./panel.js";
import { keyed } from "./patch.js";
import { clientName, rejectionsCard } from "./rejections.js";
import { badge, bytes, card, command, element, missingNote, muted, number, percent, shapeLink, table } from "./view.js";

/** Each reply samples the collections. */
const POLL_MILLIS = 30000;
const ROWS = 10;

/** A tenant with this share of all tenants' time is marked, once it has used this much. */
const DOMINANT_SHARE = 0.75;
const DOMINANT_MICROS = 10e6;

const MEASURES = [
  { field: "micros", heading: "Time", format: micros, note: "in the last five to ten minutes" },
  { field: "operations", heading: "Operations", format: number, note: "in the last five to ten minutes" },
  { field: "bytes", heading: "Space", format: bytes, note: "documents before compression" },
];

const sameValue = (first, second) => JSON.stringify(first) === JSON.stringify(second);

const blames = (problem, { db, tenant }) =>
  sameValue(problem.tenant, tenant) && problem.namespaces.some((ns) => ns.startsWith(`${db}.`));

/** Shows a tenant's costliest shape, with the command that rejects it or, if it is rejected, the one that lifts that. */
function limit({ costliestShape: shape }, rejections) {
  if (!shape) return undefined;
  const summary = [
    element("p", `${shape.ns} `, shapeLink(shape)),
    element("p.muted", `${micros(shape.micros)} from ${clientName(shape)}.`),
  ];
  if (!shape.rejectCommand) return [summary, muted("Only find, aggregate and distinct can be rejected.")];
  return rejections.some(({ revert }) => revert === shape.revertCommand)
    ? [summary, element("p.warning", "It is rejected for this tenant. To lift that:"), command(shape.revertCommand)]
    : [summary, muted("To reject it for this tenant only:"), command(shape.rejectCommand)];
}

function warnings(tenant, { tenants, totalMicros }, problems) {
  const share = tenant.micros / totalMicros;
  const dominant = tenants.length > 1 && share >= DOMINANT_SHARE && tenant.micros >= DOMINANT_MICROS;
  return [
    problems.some((problem) => blames(problem, tenant)) && element("p", badge("overloads the cores", "critical")),
    dominant && element("p", badge(`${percent(share)} of the time`, "warning")),
  ];
}

function ranking(reply, { problems = [], rejections = [] }, { field, heading, note }) {
  const withShapes = field === "micros" && reply.tenants.some(({ costliestShape }) => costliestShape);
  const rows = reply.tenants
    .filter((tenant) => tenant[field] > 0)
    .toSorted((a, b) => b[field] - a[field])
    .slice(0, ROWS)
    .map((tenant) =>
      keyed(`${tenant.db} ${tenant.label}`, [
        [element("code", tenant.label), field === "micros" && warnings(tenant, reply, problems)],
        tenant.db,
        ...MEASURES.map(
          (each) => `${tenant.estimated.includes(each.field) ? "about " : ""}${each.format(tenant[each.field])}`,
        ),
        ...(withShapes ? [limit(tenant, rejections)] : []),
      ]),
    );
  const headings = ["Tenant", "Database", ...MEASURES.map((each) => each.heading)];
  return card(
    `Most ${heading.toLowerCase()}`,
    note,
    table(withShapes ? [...headings, "Costliest shape"] : headings, rows, "No tenant has used any."),
  );
}

const tenantCards = (reply, cluster) =>
  reply.databases.length === 0
    ? card(
        "Tenants",
        "",
        muted("No database that you may read has a tenant field. To name one:"),
        command('db.adminCommand({configureTenants: "DATABASE", field: "FIELD"})'),
      )
    : [
        missingNote("The figures omit", [...reply.missingMembers, ...reply.missingCollections]),
        MEASURES.map((measure) => ranking(reply, cluster, measure)),
      ];

export function tenantsPage() {
  const overview = poll("clusterOverview");
  return [
    overview.reply &&
      panel("Cluster status", overview, ({ problems, rejections }) => [
        problems.filter(({ tenant }) => tenant !== undefined).map(problemCard),
        rejectionsCard(rejections.filter(({ client }) => client?.label)),
      ]),
    panel("Tenants", poll("tenantStats", {}, { pollMillis: POLL_MILLIS }), (reply) =>
      tenantCards(reply, overview.reply ?? {}),
    ),
  ];
}
