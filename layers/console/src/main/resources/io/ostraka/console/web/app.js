import { collectionPage } from "./collection.js";
import { memberPage, membersPage } from "./members.js";
import { balancerPage, operationsPage } from "./operations.js";
import { collectionsPage, overviewPage } from "./overview.js";
import { queriesPage, shapePage } from "./queries.js";
import { time } from "./view.js";

const REFRESH_MILLIS = 3000;
const SECTIONS = new Map([
  ["collections", collectionsPage],
  ["queries", queriesPage],
  ["operations", operationsPage],
  ["members", membersPage],
  ["balancer", balancerPage],
]);
const pause = document.querySelector("#pause");
let current;
let paused = false;

async function refresh(page) {
  await page.refresh();
  document.querySelector("#status").textContent = `Checked at ${time(Date.now())}`;
}

/** Returns the page of an address, its section of the navigation, and the name of what it details. */
function route({ page, ns, member, command, filter = "" }) {
  if (ns && command) return [shapePage({ ns, command, filter }), "queries", ns];
  if (ns) return [collectionPage(ns), "collections", ns];
  if (member) return [memberPage(member), "members", member];
  return SECTIONS.has(page) ? [SECTIONS.get(page)(), page] : [overviewPage()];
}

async function navigate() {
  const [page, section, detail] = route(Object.fromEntries(new URLSearchParams(location.hash.slice(1))));
  current = page;
  const links = [...document.querySelectorAll("nav a")];
  const selected = links.find((link) => link.hash === (section ? `#page=${section}` : ""));
  links.forEach((link) => (link.ariaCurrent = link === selected ? "page" : null));
  document.title = `${detail ?? selected.textContent} · Ostraka`;
  document.querySelector("#title").textContent = detail ?? "";
  scrollTo(0, 0);
  document.querySelector("#status").textContent = "Loading…";
  document.querySelector("main").replaceChildren(...page.nodes);
  await refresh(page);
  requestAnimationFrame(() => setTimeout(() => performance.mark("drawn")));
  while (page === current) {
    await new Promise((resolve) => setTimeout(resolve, REFRESH_MILLIS));
    // Redrawing would clear selected text.
    if (page === current && !paused && !document.hidden && getSelection().isCollapsed) await refresh(page);
  }
}

pause.onclick = () => {
  paused = !paused;
  pause.textContent = paused ? "Resume" : "Pause";
};
addEventListener("hashchange", navigate);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => refresh(current));
navigate();
