// Elements and formats. Server data enters the page only as text nodes and properties, never as markup.
import { choose, href, period, PERIODS } from "./address.js";
import { poll } from "./feeds.js";
import { keyed } from "./patch.js";

const PALETTE = ["#3f83c9", "#2fa387", "#9a6ad6", "#d9a12b", "#d4649b", "#7f9c35", "#3bb0cc", "#a97a5a"];
const COPIED_MILLIS = 2000;

/** Creates an element from a selector such as "div.card". Children that are false or missing are skipped. */
export function element(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const node = document.createElement(tag);
  node.className = classes.join(" ");
  node.append(...children.flat(Infinity).filter((child) => child || child === 0));
  return node;
}

export function styled(selector, style, title = "") {
  const node = Object.assign(element(selector), { title });
  Object.assign(node.style, style);
  return node;
}

/** Returns a function that gives each name a color of its own. */
function palette() {
  const colors = new Map();
  return (name) => {
    if (!colors.has(name)) colors.set(name, PALETTE[colors.size % PALETTE.length]);
    return colors.get(name);
  };
}
export const shardColor = palette();
export const hostColor = palette();

export const sum = (items, value) => items.reduce((total, item) => total + value(item), 0);
export const number = (value) =>
  value.toLocaleString(
    "en",
    value < 1 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: value < 10 ? 1 : 0 },
  );
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
export const time = (millis) => new Date(millis).toLocaleTimeString("en-GB");
export const age = ({ receivedAt }) =>
  `${time(receivedAt)}, ${duration(Math.max(1, Math.round((Date.now() - receivedAt) / 1000)))} ago`;
export const range = ({ from, to }) => `${from} → ${to}`;

export function percent(share) {
  if (typeof share !== "number") return "–";
  return share >= 0.995 && share < 1 - 1e-9 ? ">99%" : `${number(share * 100)}%`;
}

export function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${number(value / 1024 ** power)}\u00a0${["B", "KB", "MB", "GB", "TB"][power]}`;
}

export function duration(seconds) {
  const [size, unit] = [
    [3600, "h"],
    [60, "min"],
    [1, "s"],
  ].find(([least]) => seconds >= least) ?? [0.001, "ms"];
  return `${number(seconds / size)}\u00a0${unit}`;
}

export const muted = (...text) => element("span.muted", text);
export const row = (...children) => element("div.row", children);
export const push = (...children) => element("span.push", children);
export const badge = (text, tone) => element(`span.badge.${tone}`, text);
export const dot = (background) => styled("span.dot", { background });
export const shardName = (name) => element("span", dot(shardColor(name)), name);
export const button = (text, onclick) => Object.assign(element("button", text), { onclick });
export function card(title, note, ...body) {
  const heading = element("h2", title);
  return keyed(heading.textContent, element("section.card", row(heading, muted(note)), body));
}
export const link = (text, target) =>
  keyed(JSON.stringify(target), Object.assign(element("a", text), { href: href(target) }));
export const collectionLink = (ns) => link(ns, { ns });
export const memberLink = (member) => link(member, { member });
export const shapeLink = ({ ns, command, filter, queryShapeHash }) =>
  link(element("code", `${command} ${filter}`), { ns, command, filter, hash: queryShapeHash ?? "" });
export const tile = (label, value, note, tone = "") =>
  element("div.card", muted(label), element(`strong.${tone}`, value), muted(note));
/** A statement about the present, which a stale panel must not make. */
export const verdict = (text) => [element("span.verdict", text), element("span.no-verdict", "Unknown")];
export const tiles = (...children) => element("div.grid.tiles", children);

/** Names a lost host in place of its router and members. */
export function serverNames(addresses) {
  const lost = poll("clusterOverview").latest?.hosts?.filter(({ reachable }) => !reachable) ?? [];
  const hostOf = new Map(lost.flatMap(({ host, members }) => members.map(({ address }) => [address, host])));
  return [...new Set(addresses.map((address) => hostOf.get(address) ?? address))];
}
export const missingNote = (subject, addresses) =>
  addresses.length > 0 && element("p.warning", `${subject} ${serverNames(addresses).join(", ")}: unreachable.`);
export const keyPattern = (key) =>
  element(
    "code",
    `{${Object.entries(key)
      .map(([field, kind]) => `${field}: ${JSON.stringify(kind)}`)
      .join(", ")}}`,
  );

/** Draws parts of the form [share, color, tooltip]. */
export const bar = (parts) =>
  element(
    "div.bar",
    parts.map(([share, background, title]) => styled("span", { width: `${(share || 0) * 100}%`, background }, title)),
  );

/** Rows that hold links or buttons need keys. On a narrow screen, each row becomes a list with the headings as labels. */
export function table(headings, rows, whenEmpty) {
  if (rows.length === 0) return muted(whenEmpty);
  const cell = (content, column) => {
    const node = element("td", element("div", content));
    node.dataset.label = headings[column];
    return node;
  };
  return element(
    "div.scroll.records",
    element(
      "table",
      element(
        "tr.headings",
        headings.map((heading) => element("th", heading)),
      ),
      rows.map((cells) => keyed(cells.key, element("tr", cells.map(cell)))),
    ),
  );
}

/** Shows a command to copy. The text is the key, so a button never changes its command. */
export function command(text) {
  const code = element("code", text);
  const copy = button("Copy", async () => {
    try {
      await navigator.clipboard.writeText(text);
    } catch {
      // Browsers offer navigator.clipboard only over HTTPS and on localhost.
      getSelection().selectAllChildren(code);
      if (!document.execCommand("copy")) {
        copy.textContent = "Press Ctrl+C";
        return;
      }
      getSelection().removeAllRanges();
    }
    copy.textContent = "Copied";
    setTimeout(() => (copy.textContent = "Copy"), COPIED_MILLIS);
  });
  return keyed(text, Object.assign(element("div.command", code, copy), { update() {} }));
}

/** The chosen period applies to every page. A zoom into the past names its own times, and ends with another choice. */
export function periodSelect(zoomedTimes) {
  const options = [...PERIODS].map(([seconds, text]) => new Option(`Last ${text}`, seconds));
  if (zoomedTimes) options.unshift(Object.assign(new Option(zoomedTimes, ""), { disabled: true }));
  const select = Object.assign(element("select", options), { ariaLabel: "Period", value: zoomedTimes ? "" : period() });
  select.onchange = () => choose({ period: select.value });
  select.update = ({ value }) => {
    if (select.value !== value) select.value = value;
  };
  return keyed(zoomedTimes, select);
}
