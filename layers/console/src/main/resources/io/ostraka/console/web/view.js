// Elements and formats. Server data enters the page only as text nodes and properties, never as markup.

const PALETTE = ["#3f83c9", "#2fa387", "#9a6ad6", "#d9a12b", "#d4649b", "#7f9c35", "#3bb0cc", "#a97a5a"];
const colors = new Map();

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

export function shardColor(name) {
  if (!colors.has(name)) colors.set(name, PALETTE[colors.size % PALETTE.length]);
  return colors.get(name);
}

export const sum = (items, value) => items.reduce((total, item) => total + value(item), 0);
export const number = (value) =>
  value.toLocaleString(
    "en",
    value < 1 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: value < 10 ? 1 : 0 },
  );
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
export const time = (millis) => new Date(millis).toLocaleTimeString("en-GB");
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
export const card = (title, note, ...body) => element("section.card", row(element("h2", title), muted(note)), body);
const link = (text, address) => Object.assign(element("a", text), { href: `#${new URLSearchParams(address)}` });
export const collectionLink = (ns) => link(ns, { ns });
export const memberLink = (member) => link(member, { member });
export const shapeLink = ({ ns, command, filter }) =>
  link(element("code", `${command} ${filter}`), { ns, command, filter });
export const tile = (label, value, note, tone = "") =>
  element("div.card", muted(label), element(`strong.${tone}`, value), muted(note));
export const tiles = (...children) => element("div.grid.tiles", children);
export const missingNote = (subject, hosts) =>
  hosts.length > 0 && element("p.warning", `${subject} ${hosts.join(", ")}: unreachable, or an earlier release.`);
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

export function table(headings, rows, whenEmpty) {
  if (rows.length === 0) return muted(whenEmpty);
  const line = (cells, tag) =>
    element(
      "tr",
      cells.map((cell) => element(tag, cell)),
    );
  return element(
    "div.scroll",
    element(
      "table",
      line(headings, "th"),
      rows.map((cells) => line(cells, "td")),
    ),
  );
}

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
  });
  return element("div.command", code, copy);
}

/** The chosen period applies to every page. */
let period = "60";

export function periodSelect(onchange) {
  const periods = {
    60: "minute",
    300: "5 minutes",
    900: "15 minutes",
    3600: "hour",
    21600: "6 hours",
    86400: "24 hours",
  };
  const options = Object.entries(periods).map(([seconds, text]) => new Option(`Last ${text}`, seconds));
  const select = Object.assign(element("select", options), { ariaLabel: "Period", value: period });
  select.onchange = () => {
    period = select.value;
    onchange();
  };
  return select;
}
