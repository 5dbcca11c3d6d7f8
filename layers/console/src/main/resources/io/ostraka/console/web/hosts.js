// The hosts of a cluster that `ostraka start` runs.
import { keyed } from "./patch.js";
import { badge, card, element, memberLink, muted, row, table, verdict } from "./view.js";

const HOST_TONES = { up: "good", draining: "warning", away: "critical" };
const MEMBER_TONES = { PRIMARY: "good", SECONDARY: "muted", DOWN: "critical" };
const LOSS_OUTCOMES = {
  continues: ["stops nothing", "good"],
  needsRecovery: ["needs recovery, loses nothing", "warning"],
  mayLoseWrites: ["needs recovery, can lose the last writes", "warning"],
};

function localityRow({ name, ifLost, withoutSurvivor }, { preferredLocality, majorityLocality }) {
  return keyed(name, [
    row(
      name || "(none)",
      name !== "" && name === preferredLocality && badge("preferred", "muted"),
      name === majorityLocality && badge("majority", "muted"),
    ),
    withoutSurvivor.length > 0
      ? badge(`leaves no current copy of ${withoutSurvivor.join(", ")}`, "critical")
      : badge(...LOSS_OUTCOMES[ifLost]),
  ]);
}

function hostRow({ host, state, reachable, locality, zones, votes, replacedBy, version, members }) {
  return keyed(host, [
    row(
      memberLink(host),
      badge(state, HOST_TONES[state]),
      votes === 0 && badge("non-voting", "muted"),
      state === "draining" && !reachable && badge("away", "critical"),
      replacedBy && muted(`replaced by ${replacedBy}`),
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
export function hostsCard({ hosts, replicaSets, survivesHostLoss, placement, localities = [] }) {
  if (!hosts) return undefined;
  return card(
    "Hosts",
    survivesHostLoss !== undefined &&
      element(
        survivesHostLoss ? "span" : "span.warning",
        verdict(`the cluster ${survivesHostLoss ? "survives" : "would not survive"} the loss of one more host`),
      ),
    table(["Host", "Location", "Version", "Members"], hosts.map(hostRow)),
    localities.length > 0 &&
      table(
        ["Locality", "Its loss"],
        localities.map((locality) => localityRow(locality, placement)),
      ),
    replicaSets.filter(({ move }) => move).map(moveRow),
  );
}
