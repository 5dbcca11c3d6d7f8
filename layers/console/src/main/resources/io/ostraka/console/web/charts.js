import { duration, element, muted, number, range, row, shardColor, shardName, styled, time } from "./view.js";

const OWNER_STRIP_WIDTH = 8;
const KEY_AXIS_WIDTH = 128;
const MIN_DRAG_PIXELS = 4;
const MIN_SECONDS = 10;
const theme = (name) => getComputedStyle(document.body).getPropertyValue(name).trim();

/** Owns a uPlot chart while it is in the document, and fits it to its width. */
class Chart extends HTMLElement {
  #plot;
  #observer = new ResizeObserver(() => this.#plot.setSize({ width: this.clientWidth, height: this.options.height }));

  connectedCallback() {
    this.#plot = new uPlot(
      { width: this.clientWidth, legend: { show: false }, ms: 1, ...this.options },
      this.data,
      this,
    );
    this.#observer.observe(this);
  }

  disconnectedCallback() {
    this.#observer.disconnect();
    this.#plot.destroy();
  }
}
customElements.define("ostraka-chart", Chart);

function chart(label, options, data) {
  return Object.assign(styled("ostraka-chart", { display: "block", height: `${options.height}px` }), {
    options,
    data,
    role: "img",
    ariaLabel: label,
  });
}

const axis = (options) => ({
  stroke: theme("--muted"),
  font: "11px system-ui, sans-serif",
  grid: { show: false },
  ticks: { show: false },
  ...options,
});
const timeAxis = () => axis({ size: 24, space: 90, values: (_, ticks) => ticks.map(time) });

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

/** Draws the reads or writes of a keyHeatMap reply. Maps that are compared share one maximum. */
export function heatMap(map, kind, { maximum = peak(map, kind), onZoom } = {}) {
  if (peak(map, kind) === 0) return muted(`No ${kind} were sampled in this period.`);
  const cells = map[kind].perSecond;
  const edges = rowEdges(map.ranges);
  const rowAt = (height) => edges.findLastIndex((edge) => edge <= height);
  const stops = theme("--heat").split(/\s+/);
  const hint = `Key ranges over time. Point at a cell for details${onZoom ? "; drag to zoom" : ""}.`;
  const zoom = ({ select: { left, top, width, height }, over }) => {
    if (width < MIN_DRAG_PIXELS || height < MIN_DRAG_PIXELS) return;
    const millis = (x) => map.start + (x / over.clientWidth) * (map.end - map.start);
    const keys = (y) => map.ranges[Math.min(map.ranges.length - 1, Math.max(0, rowAt(1 - y / over.clientHeight)))];
    onZoom({
      seconds: Math.max(MIN_SECONDS, Math.floor((millis(left + width) - millis(left)) / 1000)),
      end: Math.round(millis(left + width)),
      min: keys(top + height).minJson,
      max: keys(top).maxJson,
    });
  };
  const readout = element("div.muted.readout", hint);
  const describe = ({ cursor, over }) => {
    const line = rowAt(1 - cursor.top / over.clientHeight);
    const rate = cells[line]?.[Math.floor((cursor.left / over.clientWidth) * cells[0].length)];
    readout.textContent =
      rate === undefined
        ? hint
        : `${number(rate)}/s on ${map.ranges[line].shards.join(", ")}: ${range(map.ranges[line])}`;
  };
  const bounds = [...map.ranges.map(({ from }) => from), map.ranges.at(-1).to];
  const options = {
    height: 220,
    padding: [8, 24, 0, 0],
    cursor: { drag: { x: Boolean(onZoom), y: Boolean(onZoom), uni: 12, setScale: false }, points: { show: false } },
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
    hooks: {
      draw: [(plot) => drawCells(plot, map.ranges, edges, cells, (rate) => heatColor(stops, rate / maximum))],
      setCursor: [describe],
      setSelect: onZoom ? [zoom] : [],
    },
  };
  return [
    chart(`Heat map of ${kind} of ${map.ns}`, options, [
      [map.start, map.end],
      [0, 1],
    ]),
    row(
      map[kind].byShard.map(({ shard }) => muted(shardName(shard))),
      element(
        "div.row.push",
        muted("0"),
        styled("span.scale", { background: `linear-gradient(to right, ${stops})` }),
        muted(`${number(maximum)}/s`),
      ),
    ),
    readout,
  ];
}

export const perSecond = (rate) => `${number(rate)}/s`;
export const bytesAxis = { incrs: Array.from({ length: 25 }, (_, power) => 2 ** (power + 20)) };
export const micros = (value) => duration(value / 1e6);

/** Draws series of the form {values, stroke, dash} over a period. A stroke may name a color of the theme. */
export function lines(label, { start, end }, series, format, axisOptions = {}) {
  if (!series.some(({ values }) => values.some(Boolean))) return muted("Nothing ran in this period.");
  const times = series[0].values.map((_, i, all) => start + ((i + 0.5) * (end - start)) / all.length);
  const isolated = (values) =>
    [...values.keys()].filter((i) => [i - 1, i + 1].every((j) => typeof values[j] !== "number"));
  const options = {
    height: 120,
    padding: [8, 24, 0, 0],
    cursor: { show: false },
    scales: { x: { range: [start, end] }, y: { range: (_plot, _min, max) => [0, (max || 1) * 1.1] } },
    series: [
      {},
      ...series.map(({ values, stroke, dash }) => ({
        stroke: theme(stroke) || stroke,
        dash,
        width: 2,
        points: { show: false, filter: isolated(values) },
      })),
    ],
    axes: [
      timeAxis(),
      axis({
        size: 64,
        space: 20,
        grid: { stroke: theme("--line"), width: 1 },
        values: (_, ticks) => ticks.map(format),
        ...axisOptions,
      }),
    ],
  };
  return chart(label, options, [times, ...series.map(({ values }) => values)]);
}

export function shardRates(map, kind) {
  const series = map[kind].byShard.map((part) => ({ values: part.perSecond, stroke: shardColor(part.shard) }));
  return lines(`Rate of ${kind} by shard`, map, series, perSecond, { size: KEY_AXIS_WIDTH });
}
