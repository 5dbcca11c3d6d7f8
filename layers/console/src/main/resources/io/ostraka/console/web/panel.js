import { element } from "./view.js";

/** Runs a command on the router. */
export async function run(name, parameters = {}) {
  // The page's address may hold credentials, which fetch rejects.
  const url = new URL(`api/${name}?${new URLSearchParams(parameters)}`, location.origin + location.pathname);
  // The header lets the router answer all tabs with one recent reply.
  const response = await fetch(url, { headers: { "Cache-Control": "max-age=3" } }).catch(() => {
    throw new Error("The router is unreachable.");
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** A part of the page that loads and fails independently of the others. */
export class Panel {
  node = element("div.stack");
  #latest = 0;

  /** Without a title, a failure leaves the panel empty. */
  constructor(title) {
    this.title = title;
  }

  /** Renders a reply, unless a later request has replaced it. */
  async show(reply, render) {
    const request = ++this.#latest;
    const content = await Promise.resolve(reply).then(
      render,
      (error) =>
        this.title &&
        element(
          "section.card.problem.critical",
          element("h2", `${this.title} unavailable`),
          element("p", error.message),
        ),
    );
    // Redrawing a chart would end a drag on it.
    if (request === this.#latest && !this.node.querySelector("ostraka-chart:active"))
      this.#replace(element("div", content).children);
  }

  /** Keeps scroll positions and the keyboard focus. */
  #replace(children) {
    const all = (selector) => [...this.node.querySelectorAll(selector)];
    const offsets = all(".scroll").map((box) => [box.scrollLeft, box.scrollTop]);
    const focused = all("a, button").indexOf(document.activeElement);
    this.node.replaceChildren(...children);
    all(".scroll").forEach((box, i) => box.scrollTo(...(offsets[i] ?? [0, 0])));
    all("a, button")[focused]?.focus({ preventScroll: true });
  }
}
