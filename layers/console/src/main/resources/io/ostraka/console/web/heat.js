// The charts of a keyHeatMap reply.
import { axis, Chart, chart, lines, perSecond, sinceStart, theme, timeAxis } from "./charts.js";
import { button, element, muted, number, range, row, shardColor, shardName, styled, time } from "./view.js";

const OWNER_STRIP_WIDTH = 8;
const KEY_AXIS_WIDTH = 128;
const MIN_DRAG_PIXELS = 4;
const MIN_SECONDS = 10;
const ARROWS = new Map([
  ["ArrowLeft", [-1, 0]],
  ["ArrowRight", [1, 0]],
  ["ArrowUp", [0, 1]],
  ["ArrowDown", [0, -1]],
]);
const clamp = (value, max) => Math.min(max, Math.max(0, value));

function shorten(label) {
  const text = label
    .replace(/(?:ObjectId\(|UUID\(|HexData\(\d+, )"([\da-f-]*)"\)|Timestamp\((\d+, \d+)\)/g, "$1$2")
    .replace(/^\d{4}-(\d\d-\d\d)T([\d:]+).*/, "$1 $2")
    .replace(/^-?\d{15,}$/, (hash) => Number(hash).toExponential(1));
  const characters = [...text];
  return characters.length > 14 ? `${characters.slice(0, 13).join("")}…` : text;
}

/** Uses a square root scale, so that light load remains visible beside a hot range. */
function heatColor(stops, share) {
  const position = Math.sqrt(share) * (stops.length - 1);
  const lower = Math.min(stops.length - 2, Math.floor(position));
  const channel = (stop, offset) => parseInt(stops[stop].slice(offset, offset + 2), 16);
  return `rgb(${[1, 3, 5].map((at) => channel(lower, at) + (channel(lower + 1, at) - channel(lower, at)) * (position - lower))})`;
}

/** Returns the row boundaries from 0 to 1. Each chunk gets the same height. */
function rowEdges(ranges) {
  const edges = [0];
  ranges.forEach(({ chunks }) => edges.push(edges.at(-1) + chunks));
  return edges.map((edge) => edge / edges.at(-1));
}

function drawCells({ ctx, bbox }, ranges, edges, cells, color) {
  const x = (column) => Math.round(bbox.left + (bbox.width * column) / cells[0].length);
  const y = (line) => Math.round(bbox.top + bbox.height * (1 - edges[line]));
  const strip = OWNER_STRIP_WIDTH * devicePixelRatio;
  ctx.save();
  cells.forEach((rates, line) => {
    const height = y(line) - y(line + 1);
    rates.forEach((rate, column) => {
      if (rate === null) return;
      ctx.fillStyle = color(rate);
      ctx.fillRect(x(column), y(line + 1), x(column + 1) - x(column), height);
    });
    ranges[line].shards.forEach((shard, i, all) => {
      ctx.fillStyle = shardColor(shard);
      ctx.fillRect(bbox.left - 1.3 * strip + (i * strip) / all.length, y(line + 1), strip / all.length, height);
    });
  });
  ctx.restore();
}

export const peak = (map, kind) => Math.max(0, ...map[kind].perSecond.flat());

/**
 * A heat map in which a click, a tap or the arrow keys choose a cell, and a passing pointer only shows one. The choice
 * keeps its keys and its time through a refresh, which can change the rows and moves the columns.
 */
class HeatMap extends Chart {
  #chosen;
  #hovered;
  #marker = element("div.marker");
  #readout = element("div.muted.readout");
  #zoomIn = button("Zoom in", () => this.#zoomToCell());

  connectedCallback() {
    if (!this.#readout.parentNode) this.append(element("div.caption", this.#readout, this.heat.onZoom && this.#zoomIn));
    super.connectedCallback();
    this.onkeydown = (event) => this.#press(event);
    // Only the user's own steps are announced, not each refresh.
    this.onblur = () => (this.#readout.ariaLive = null);
  }

  get heat() {
    return this.spec.heat;
  }

  draw() {
    const { hooks } = this.spec.options;
    const ready = ({ over }) => {
      over.append(this.#marker);
      const cellOf = ({ clientX, clientY }) => {
        const { left, top } = over.getBoundingClientRect();
        return this.#cellAt(clientX - left, clientY - top);
      };
      over.onpointerdown = (event) => this.#choose(cellOf(event));
      over.onpointermove = (event) => this.#hover(cellOf(event));
      over.onpointerleave = () => this.#hover();
    };
    super.draw({ hooks: { ...hooks, ready: [ready], setSelect: [({ select }) => this.#zoomToSelection(select)] } });
    this.#show();
  }

  #cellAt(x, y) {
    const { cells, edges } = this.heat;
    const { clientWidth, clientHeight } = this.plot.over;
    return this.#limit({
      column: Math.floor((x / clientWidth) * cells[0].length),
      line: edges.findLastIndex((edge) => edge <= 1 - y / clientHeight),
    });
  }

  #limit({ column, line }) {
    const { cells } = this.heat;
    return { column: clamp(column, cells[0].length - 1), line: clamp(line, cells.length - 1) };
  }

  #millis(column) {
    const { map, cells } = this.heat;
    return map.start + (column / cells[0].length) * (map.end - map.start);
  }

  /** Returns what a cell stands for, which stays true after a refresh. */
  #describe(cell) {
    const { column, line } = this.#limit(cell);
    const { map, cells } = this.heat;
    return { keys: map.ranges[line], rate: cells[line][column], millis: this.#millis(column), line };
  }

  /** Finds a described cell in the current map. If the rows have changed, that is the one with the same position. */
  #locate({ keys, millis, line }) {
    const { map, cells } = this.heat;
    const found = map.ranges.findIndex(({ minJson }) => minJson === keys.minJson);
    return this.#limit({
      column: Math.round(((millis - map.start) / (map.end - map.start)) * cells[0].length),
      line: found < 0 ? line : found,
    });
  }

  #choose(cell) {
    this.#chosen = cell && this.#describe(cell);
    this.#hover();
  }

  #hover(cell) {
    this.#hovered = cell;
    this.#show();
  }

  #show() {
    const { cells, edges, onZoom } = this.heat;
    const shown = this.#hovered ? this.#describe(this.#hovered) : this.#chosen;
    this.#marker.hidden = !shown;
    if (!shown) {
      this.#readout.textContent = `Point at a cell or use the arrow keys${onZoom ? "; drag to zoom" : ""}.`;
      return;
    }
    const { column, line } = this.#locate(shown);
    Object.assign(this.#marker.style, {
      left: `${(100 * column) / cells[0].length}%`,
      width: `${100 / cells[0].length}%`,
      bottom: `${100 * edges[line]}%`,
      height: `${100 * (edges[line + 1] - edges[line])}%`,
    });
    const { rate, keys, millis } = shown;
    this.#readout.textContent = `${rate === null ? "No data" : perSecond(rate)} at ${time(millis)} on ${keys.shards.join(", ")}: ${range(keys)}`;
  }

  #hottest() {
    const { cells } = this.heat;
    const rates = cells.flat();
    const index = rates.lastIndexOf(Math.max(...rates));
    return { column: index % cells[0].length, line: Math.floor(index / cells[0].length) };
  }

  #press(event) {
    if (event.target !== this || event.altKey || event.ctrlKey || event.metaKey) return;
    if (event.key === "Enter") this.#zoomToCell();
    if (event.key === "Escape") this.#choose();
    if (!ARROWS.has(event.key)) return;
    event.preventDefault();
    const [right, up] = ARROWS.get(event.key);
    this.#readout.ariaLive = "polite";
    const from = this.#chosen ? this.#locate(this.#chosen) : this.#hovered;
    this.#choose(from ? { column: from.column + right, line: from.line + up } : this.#hottest());
  }

  /** Zooms to the keys of the chosen or the hottest cell, and to the half of the period around it. */
  #zoomToCell() {
    const target = this.#chosen ?? this.#describe(this.#hovered ?? this.#hottest());
    const { column } = this.#locate(target);
    const half = Math.ceil(this.heat.cells[0].length / 2);
    const first = clamp(column - Math.floor(half / 2), this.heat.cells[0].length - half);
    this.#zoom(first, first + half - 1, target.keys, target.keys);
  }

  #zoomToSelection({ left, top, width, height }) {
    if (width < MIN_DRAG_PIXELS || height < MIN_DRAG_PIXELS) return;
    const [first, last] = [this.#cellAt(left, top + height), this.#cellAt(left + width, top)];
    const { ranges } = this.heat.map;
    this.#zoom(first.column, last.column, ranges[first.line], ranges[last.line]);
  }

  #zoom(firstColumn, lastColumn, lowest, highest) {
    const end = this.#millis(lastColumn + 1);
    this.#choose();
    this.heat.onZoom?.({
      seconds: Math.max(MIN_SECONDS, Math.floor((end - this.#millis(firstColumn)) / 1000)),
      end: Math.round(end),
      min: lowest.minJson,
      max: highest.maxJson,
    });
  }
}
customElements.define("ostraka-heat-map", HeatMap);

/** Draws the reads or writes of a keyHeatMap reply. Maps that are compared share one maximum. */
export function heatMap(map, kind, { maximum = peak(map, kind), onZoom } = {}) {
  if (peak(map, kind) === 0) return muted(`No ${kind} were sampled in this period.`);
  const cells = map[kind].perSecond.map((rates) => sinceStart(rates, map, "shards"));
  const edges = rowEdges(map.ranges);
  const rowAt = (height) => edges.findLastIndex((edge) => edge <= height);
  const stops = theme("--heat").split(/\s+/);
  const bounds = [...map.ranges.map(({ from }) => from), map.ranges.at(-1).to];
  const options = {
    height: 220,
    padding: [8, 24, 0, 0],
    cursor: {
      x: false,
      y: false,
      drag: { x: Boolean(onZoom), y: Boolean(onZoom), uni: 12, setScale: false },
      points: { show: false },
    },
    scales: { y: { range: [0, 1] } },
    series: [{}, { paths: () => null, points: { show: false } }],
    axes: [
      timeAxis(),
      axis({
        size: KEY_AXIS_WIDTH,
        gap: 15,
        splits: () => [...new Set([0, 0.34, 0.67, 1].map((height) => edges[rowAt(height)]))],
        values: (_, ticks) => ticks.map((tick) => shorten(bounds[rowAt(tick)])),
      }),
    ],
    hooks: { draw: [(plot) => drawCells(plot, map.ranges, edges, cells, (rate) => heatColor(stops, rate / maximum))] },
  };
  const data = [
    [map.start, map.end],
    [0, 1],
  ];
  const source = JSON.stringify([map.end, maximum, bounds, cells]);
  const node = chart("ostraka-heat-map", `Heat map of ${kind} of ${map.ns}`, options, data, source);
  node.spec.heat = { map, cells, edges, onZoom };
  return [
    Object.assign(node, { role: "application", tabIndex: 0 }),
    row(
      map[kind].byShard.map(({ shard }) => muted(shardName(shard))),
      element(
        "div.row.push",
        muted("0"),
        styled("span.scale", { background: `linear-gradient(to right, ${stops})` }),
        muted(`${number(maximum)}/s`),
      ),
    ),
  ];
}

export function shardRates(map, kind) {
  const series = map[kind].byShard.map((part) => ({
    values: sinceStart(part.perSecond, map, "shards"),
    stroke: shardColor(part.shard),
  }));
  return lines(`Rate of ${kind} by shard`, map, series, perSecond, { size: KEY_AXIS_WIDTH });
}
