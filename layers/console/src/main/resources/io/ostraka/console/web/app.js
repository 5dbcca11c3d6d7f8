import { collectionPage } from "./collection.js";
import { overviewPage } from "./overview.js";
import { time } from "./view.js";

const REFRESH_MILLIS = 3000;
const pause = document.querySelector("#pause");
let current;
let paused = false;

async function refresh(page) {
  await page.refresh();
  document.querySelector("#status").textContent = `Checked at ${time(Date.now())}`;
}

async function navigate() {
  const ns = new URLSearchParams(location.hash.slice(1)).get("ns");
  const page = ns ? collectionPage(ns) : overviewPage();
  current = page;
  document.title = `${ns ?? "Cluster"} · Ostraka`;
  document.querySelector("#title").textContent = ns ?? "Cluster";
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
