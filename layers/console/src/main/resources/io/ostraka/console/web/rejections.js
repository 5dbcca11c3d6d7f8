// The query settings that reject a shape.
import { keyed } from "./patch.js";
import { card, command, element, muted, number, shapeLink, table } from "./view.js";

/** Names the clients of an entry of rejectFrom. */
export const clientName = ({ appName, user }) =>
  `${appName ? `the application ${JSON.stringify(appName)}` : "applications without a name"}${user ? ` (user ${user})` : ""}`;

function rejectionRow(rejection) {
  const { ns, queryShapeHash, client, count, revert } = rejection;
  return keyed(revert, [
    ns ? [element("p", ns), shapeLink(rejection)] : element("code", `Shape ${queryShapeHash.slice(0, 16)}…`),
    client
      ? [client.label && element("p", "Tenant ", element("code", client.label)), muted(clientName(client))]
      : "All clients",
    number(count),
    command(revert),
  ]);
}

/** Lists the rejections of a clusterOverview reply. Returns nothing if there are none. */
export const rejectionsCard = (rejections) =>
  rejections.length > 0 &&
  card(
    "Rejections in force",
    "each router counts from its start",
    table(["Query shape", "Rejected for", "Queries", "To lift it"], rejections.map(rejectionRow)),
  );
