// The hosts of a cluster that `ostraka start` runs.
import { keyed } from "./patch.js";
import { badge, card, element, memberLink, muted, row, table, verdict } from "./view.js";

const HOST_TONES = { up: "good", draining: "warning", away: "critical" };
const MEMBER_TONES = { PRIMARY: "good", SECONDARY: "muted", DOWN: "critical" };

function hostRow({ host, state, reachable, locality, zones, version, members }) {
  return keyed(host, [
    row(
      memberLink(host),
      badge(state, HOST_TONES[state]),
      state === "draining" && !reachable && badge("away", "critical"),
    ),
    [locality, ...zones.map((zone) => `zone ${zone}`)].filter(Boolean).join(", "),
    version,
    row(
      members.map((member) =>
        badge(`${member.replicaSet}: ${member.state.toLowerCase()}`, MEMBER_TONES[member.state] ?? "warning"),
      ),
    ),
  ]);
}

function moveRow({ name, move: { reason, from, to, blockedBy } }) {
  const parts = [to && `adds ${to}`, from && `removes ${from}`].filter(Boolean);
  return keyed(
    name,
    row(
      `${name} ${parts.join(", then ") || "changes its preferred primary"}`,
      badge(reason, "muted"),
      blockedBy && muted(`blocked: ${blockedBy}`),
    ),
  );
}

/** Returns nothing for a cluster of separate mongod and mongos processes. */
export function hostsCard({ hosts, replicaSets, survivesHostLoss }) {
  if (!hosts) return undefined;
  return card(
    "Hosts",
    survivesHostLoss !== undefined &&
      element(
        survivesHostLoss ? "span" : "span.warning",
        verdict(`the cluster ${survivesHostLoss ? "survives" : "would not survive"} the loss of one more host`),
      ),
    table(["Host", "Location", "Version", "Members"], hosts.map(hostRow)),
    replicaSets.filter(({ move }) => move).map(moveRow),
  );
}
