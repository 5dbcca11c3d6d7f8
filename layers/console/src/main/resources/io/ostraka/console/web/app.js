// Renders the page of the current address whenever a feed has news, and once a second for the ages of the data.
import { address, href, pageAddress } from "./address.js";
import { collectionPage } from "./collection.js";
import { heartbeat, isLoading, isPaused, loadDue, poll, reloadAll, togglePause, updates, withFeeds } from "./feeds.js";
import { allMembers, memberPage, membersPage } from "./members.js";
import { balancerPage, operationsPage } from "./operations.js";
import { collectionsPage, overviewPage } from "./overview.js";
import { patch } from "./patch.js";
import { queriesPage, shapePage } from "./queries.js";
import { tenantsPage } from "./tenants.js";
import { element, serverNames, time } from "./view.js";

const TICK_MILLIS = 250;
const RENDER_MILLIS = 1000;
const MAX_ALERT_NAMES = 3;

/** The page stands still under a pressed pointer, so that a click hits its target, but no longer than this. */
const MAX_PRESS_MILLIS = 2000;

const SECTIONS = new Map([
  ["overview", overviewPage],
  ["collections", collectionsPage],
  ["queries", queriesPage],
  ["tenants", tenantsPage],
  ["operations", operationsPage],
  ["members", membersPage],
  ["balancer", balancerPage],
]);
const scrollPositions = new Map();
let answeredAt = Date.now();
let silent = false;
let renderedAt = 0;
let heldUntil = 0;
let visit;

/** Returns the page of an address, its section of the navigation, and the name of what it details. */
function route({ page, ns, member, command, filter = "", hash }) {
  if (ns && command) return [() => shapePage({ ns, command, filter, queryShapeHash: hash }), "queries", ns];
  if (ns) return [() => collectionPage(ns), "collections", ns];
  if (member) return [() => memberPage(member), "members", member];
  const section = SECTIONS.has(page) ? page : "overview";
  return [SECTIONS.get(section), section];
}

/** Describes the servers that do not answer. Every page shows this, even while it is paused. */
function outage() {
  const { latest, error } = poll("clusterOverview");
  if (heartbeat.error)
    return `No answer from the router since ${time(answeredAt)}. The state of the cluster is unknown.`;
  if (!latest) return error && `The state of the cluster is unknown. ${error.message}`;
  const sets = latest.problems.filter(({ code }) => code === "noPrimary").flatMap(({ replicaSets }) => replicaSets);
  const down = allMembers(latest).filter(({ state }) => state === "DOWN");
  const names = serverNames(down.map(({ host }) => host));
  const more = names.length > MAX_ALERT_NAMES ? ` and ${names.length - MAX_ALERT_NAMES} more` : "";
  return [
    sets.length === 1 && `${sets[0]} has no primary.`,
    sets.length > 1 && `${sets.length} replica sets have no primary.`,
    names.length > 0 && `No answer from ${names.slice(0, MAX_ALERT_NAMES).join(", ")}${more}.`,
  ]
    .filter(Boolean)
    .join(" ");
}

const fill = (selector, ...children) =>
  patch(document.querySelector(selector), [...element("div", children).childNodes]);

function draw() {
  const [page, section, detail] = route(address());
  const alert = outage();
  for (const link of document.querySelectorAll("nav a")) {
    const { page: name } = link.dataset;
    link.href = href({ page: name });
    link.ariaCurrent = name === section ? "page" : null;
    if (name === section) document.title = `${alert ? "Outage · " : ""}${detail ?? link.textContent} · Ostraka`;
  }
  fill("main", page());
  fill("#title", detail);
  fill("#alert", alert);
  fill("#pause", isPaused() ? "Resume" : "Pause");
  fill(
    "#status",
    silent ? "No answer" : isPaused() ? "Paused" : isLoading() ? "Loading…" : `Checked at ${time(answeredAt)}`,
  );
}

function render() {
  if (Date.now() < heldUntil) return;
  renderedAt = Date.now();
  withFeeds(draw);
  if (visit.scroll !== undefined && (visit.scroll === 0 || !isLoading())) {
    scrollTo(0, visit.scroll);
    visit.scroll = undefined;
  }
}

/** Starts at the top of a new page, stays put for a new period or zoom, and returns to where Back left off. */
function navigate() {
  if (visit) scrollPositions.set(visit.id, visit.scroll ?? scrollY);
  if (!history.state) history.replaceState(Math.random(), "");
  const page = JSON.stringify(pageAddress());
  const samePage = page === visit?.page;
  visit = { id: history.state, page, scroll: samePage ? undefined : (scrollPositions.get(history.state) ?? 0) };
  if (!samePage) fill("main");
  heldUntil = 0;
  render();
}

function tick() {
  if (document.hidden) return;
  loadDue();
  if (Date.now() - renderedAt >= RENDER_MILLIS) render();
}

updates.addEventListener("change", () => {
  if (!heartbeat.error) {
    if (silent) reloadAll();
    answeredAt = heartbeat.receivedAt ?? answeredAt;
  }
  silent = Boolean(heartbeat.error);
  render();
});
addEventListener("pointerdown", () => (heldUntil = Date.now() + MAX_PRESS_MILLIS));
// A mouse's click follows the release at once, but a finger's can come a little later.
for (const type of ["pointerup", "pointercancel"]) addEventListener(type, () => (heldUntil = Date.now() + TICK_MILLIS));
addEventListener("click", () => (heldUntil = 0), { capture: true });
addEventListener("hashchange", navigate);
document.addEventListener("visibilitychange", tick);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", render);
document.querySelector("#pause").onclick = togglePause;
history.scrollRestoration = "manual";
navigate();
setInterval(tick, TICK_MILLIS);
