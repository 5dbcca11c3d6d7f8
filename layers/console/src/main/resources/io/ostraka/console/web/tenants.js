// The tenants that use the most time, operations and space.
import { micros } from "./charts.js";
import { poll } from "./feeds.js";
import { panel } from "./panel.js";
import { bytes, card, command, element, missingNote, muted, number, table } from "./view.js";

/** Each reply samples the collections. */
const POLL_MILLIS = 30000;
const ROWS = 10;

const MEASURES = [
  { field: "micros", heading: "Time", format: micros, note: "in the last five to ten minutes" },
  { field: "operations", heading: "Operations", format: number, note: "in the last five to ten minutes" },
  { field: "bytes", heading: "Space", format: bytes, note: "documents before compression" },
];

function ranking(tenants, { field, heading, note }) {
  const rows = tenants
    .filter((tenant) => tenant[field] > 0)
    .toSorted((a, b) => b[field] - a[field])
    .slice(0, ROWS)
    .map((tenant) => [
      element("code", tenant.label),
      tenant.db,
      ...MEASURES.map(
        (each) => `${tenant.estimated.includes(each.field) ? "about " : ""}${each.format(tenant[each.field])}`,
      ),
    ]);
  return card(
    `Most ${heading.toLowerCase()}`,
    note,
    table(["Tenant", "Database", ...MEASURES.map((each) => each.heading)], rows, "No tenant has used any."),
  );
}

export const tenantsPage = () =>
  panel("Tenants", poll("tenantStats", {}, { pollMillis: POLL_MILLIS }), (reply) =>
    reply.databases.length === 0
      ? card(
          "Tenants",
          "",
          muted("No database that you may read has a tenant field. To name one:"),
          command('db.adminCommand({configureTenants: "DATABASE", field: "FIELD"})'),
        )
      : [
          missingNote("The figures omit", [...reply.missingMembers, ...reply.missingCollections]),
          MEASURES.map((measure) => ranking(reply.tenants, measure)),
        ],
  );
