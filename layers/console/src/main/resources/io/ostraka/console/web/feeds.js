// Polls the router. Pages ask for their feeds on every render, and a feed ends when no page asks for it.

const POLL_MILLIS = 3000;
const TIMEOUT_MILLIS = 30000;

/** A reply is stale when its successor is this late. It may also take as long as the last one, up to this long again. */
const GRACE_MILLIS = 5000;

/** This many results of costly commands outlast their pages. */
const MAX_KEPT_RESULTS = 10;

/** Slightly above the router's own limit for a command. */
const ACTION_TIMEOUT_MILLIS = 125000;

/** Together, these bound the time until a frozen router is noticed. */
const HEARTBEAT = { pollMillis: 1500, timeoutMillis: 4500 };

const feeds = new Map();
const requested = new Set();
let paused = false;

/** When the router last failed to answer a heartbeat. Earlier replies say nothing about the cluster after that. */
let silentAt = -Infinity;

/** Dispatches "change" when a feed has news. */
export const updates = new EventTarget();
const notify = () => updates.dispatchEvent(new Event("change"));

async function request(path, signal) {
  let response, body;
  try {
    // The page's address may hold credentials, which fetch rejects.
    const url = new URL(path, location.origin + location.pathname);
    // The header lets the router answer all tabs with one recent reply.
    response = await fetch(url, { signal, headers: { "Cache-Control": "max-age=3" } });
    body = await response.text();
  } catch (cause) {
    throw new Error(`The router ${cause.name === "TimeoutError" ? "did not answer in time" : "is unreachable"}.`, {
      cause,
    });
  }
  if (!response.ok) throw Object.assign(new Error(body), { status: response.status });
  return path.startsWith("api/") ? JSON.parse(body) : body;
}

/** The replies to one request. A pause holds `reply` and its time, while `latest` continues. */
class Feed {
  reply;
  previous;
  receivedAt;
  latest;
  error;
  #path;
  #replyPath;
  #running;
  #dueAt = Infinity;
  #tookMillis = 0;

  constructor({ pollMillis = POLL_MILLIS, timeoutMillis = TIMEOUT_MILLIS, pausable = true }) {
    Object.assign(this, { pollMillis, timeoutMillis, pausable });
  }

  get busy() {
    return Boolean(this.#running);
  }

  /** Whether the current request has had neither a reply nor an error. */
  get pending() {
    return this.busy && !this.error && this.#replyPath !== this.#path;
  }

  get stale() {
    const allowed = this.pollMillis + GRACE_MILLIS + Math.min(this.#tookMillis, GRACE_MILLIS);
    const late = Date.now() - this.receivedAt > allowed || this.receivedAt <= silentAt;
    return this.reply !== undefined && Boolean(this.error || heartbeat.error || paused || late);
  }

  /** Changes the request. The old reply stays until the new one arrives, so that the page keeps its layout. */
  follow(path) {
    if (path === this.#path) return;
    this.#path = path;
    this.error = undefined;
    this.load();
  }

  async load() {
    this.stop();
    const running = (this.#running = new AbortController());
    const signal = AbortSignal.any([running.signal, AbortSignal.timeout(this.timeoutMillis)]);
    const startedAt = Date.now();
    const outcome = await request(this.#path, signal).then(
      (reply) => ({ reply }),
      (error) => ({ error }),
    );
    if (running !== this.#running) return;
    this.#tookMillis = Date.now() - startedAt;
    this.#receive(outcome);
  }

  #receive({ reply, error }) {
    const changed = this.#replyPath !== this.#path;
    this.#running = undefined;
    this.#dueAt = Date.now() + (error && this.polled ? Math.min(POLL_MILLIS, this.pollMillis) : this.pollMillis);
    if (error && this === heartbeat) silentAt = Date.now();
    this.error = error;
    this.latest = reply;
    if (changed || !(error || (paused && this.pausable))) {
      Object.assign(this, { previous: this.reply, reply, receivedAt: Date.now() });
      this.#replyPath = error ? undefined : this.#path;
    }
    notify();
  }

  get polled() {
    return this.pollMillis < Infinity;
  }

  loadIfDue() {
    if (!this.busy && Date.now() >= this.#dueAt) this.load();
  }

  stop() {
    this.#running?.abort();
    this.#running = undefined;
  }
}

/** Tells a router that is gone from one that is waiting for a shard. */
export const heartbeat = new Feed({ ...HEARTBEAT, pausable: false });
heartbeat.follow("health/live");

const commandPath = (name, parameters) => `api/${name}?${new URLSearchParams(parameters)}`;

function feed(id, options) {
  requested.add(id);
  if (!feeds.has(id)) feeds.set(id, new Feed(options));
  return feeds.get(id);
}

/** Returns the feed of a command. Requests whose replies cannot stand in for each other differ in `ns` or `use`. */
export function poll(name, parameters = {}, { use = "", ...options } = {}) {
  const found = feed(`${name} ${use} ${parameters.ns}`, options);
  found.follow(commandPath(name, parameters));
  return found;
}

/** Returns the feed of a costly command, and a function that runs it. */
export function onDemand(name, parameters) {
  const found = feed(`${name} onDemand ${parameters.ns}`, {
    pollMillis: Infinity,
    timeoutMillis: ACTION_TIMEOUT_MILLIS,
    pausable: false,
  });
  const start = () => {
    found.follow(commandPath(name, parameters));
    if (!found.busy) found.load();
    notify();
  };
  return [found, start];
}

/** Runs a render, and ends the feeds that it did not ask for, except the latest that the user has started. */
export function withFeeds(render) {
  requested.clear();
  render();
  let kept = 0;
  for (const [id, unused] of [...feeds].reverse()) {
    if (requested.has(id)) continue;
    if (!unused.polled && (unused.busy || unused.reply) && ++kept <= MAX_KEPT_RESULTS) continue;
    unused.stop();
    feeds.delete(id);
  }
}

export const isLoading = () => requested.values().some((id) => feeds.get(id).pending);
export const isPaused = () => paused;
export const loadDue = () => [heartbeat, ...feeds.values()].forEach((each) => each.loadIfDue());
export const reloadAll = () => feeds.forEach((each) => each.polled && each.load());

export function togglePause() {
  paused = !paused;
  if (!paused) reloadAll();
  notify();
}
