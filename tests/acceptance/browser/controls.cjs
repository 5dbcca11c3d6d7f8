// Usage: node controls.cjs CONSOLE_URL CONNECTION_STRING
// Uses the console's controls while its data changes.
const assert = require("node:assert/strict");
const { MongoClient } = require("mongodb");
const { withBrowser } = require("./chromium.cjs");

const [url, uri] = process.argv.slice(2).filter((argument) => argument !== "--");
const client = new MongoClient(uri);
const db = client.db("d");
const admin = (command) => client.db("admin").command(command);
const fields = (page) => Object.fromEntries(new URLSearchParams(new URL(page.url()).hash.slice(1)));
const nextRefresh = (page, command) => page.waitForResponse((response) => response.url().includes(command));
const screenshot = (page, name) =>
  page.screenshot({ path: `target/screenshots/${name}.png`, fullPage: true, caret: "initial" });

async function openTransaction(_id) {
  const session = client.startSession();
  session.startTransaction();
  await db.collection("held").insertOne({ _id }, { session });
  return session;
}

async function copyButtonsKeepTheirCommands(page) {
  const sessions = [await openTransaction(1), await openTransaction(2)];
  const commandOf = (session) => page.locator(".command", { hasText: session.id.id.toUUID().toString() });
  await page.goto(`${url}#page=operations`);
  const copy = commandOf(sessions[1]).getByRole("button");
  const text = await commandOf(sessions[1]).locator("code").textContent();
  const box = await copy.boundingBox();
  assert.ok(box.x + box.width <= page.viewportSize().width, "Copy must be on the screen");

  await copy.focus();
  await sessions[0].abortTransaction();
  sessions.push(await openTransaction(3));
  await commandOf(sessions[2]).waitFor();
  await commandOf(sessions[0]).waitFor({ state: "detached" });
  assert.equal(await page.evaluate("document.activeElement.previousSibling.textContent"), text);

  // A refresh arrives between the press and the release.
  await copy.hover();
  await page.route(/clusterOperations/, (route) => page.mouse.down().then(() => route.continue()), { times: 1 });
  await (await nextRefresh(page, "clusterOperations")).finished();
  await page.evaluate("new Promise(requestAnimationFrame)");
  await page.mouse.up();
  await page.getByText("Copied").waitFor();
  assert.equal(await page.evaluate("navigator.clipboard.readText()"), text);
  await screenshot(page, "transactions");
}

async function heatMapWorksByKeyboard(page) {
  await page.goto(`${url}#ns=d.c`);
  const map = page.getByLabel("Heat map of writes");
  await map.press("ArrowUp");
  await map.getByText(/\/s at [\d:]+ on shard/).waitFor();
  await nextRefresh(page, "keyHeatMap");
  await page.keyboard.press("Enter");
  await page.getByText("Zoom out").waitFor();
  assert.deepEqual(Object.keys(fields(page)), ["ns", "seconds", "end", "min", "max"]);
  await page.reload();
  await page.getByText("Zoom out").click();

  await page.getByLabel("Period").selectOption("86400");
  await page.getByText("Checked at").waitFor();
  await page.reload();
  assert.equal(await page.getByLabel("Period").inputValue(), "86400");
  const [, rates] = await page.getByLabel("Rate of writes by shard").evaluate((chart) => chart.plot.data);
  assert.equal(rates[0], null, "the time before the start has no value");
  await screenshot(page, "day");
}

async function zoomFollowsTheClickedCell(page) {
  await page.goto(`${url}#ns=d.c&period=60`);
  const map = page.getByLabel("Heat map of writes");
  await map.locator(".u-over").click({ position: { x: 300, y: 20 } });
  const [, from, to] = (await map.locator(".readout").textContent()).match(/: (\S+) → (\S+)$/);
  await nextRefresh(page, "keyHeatMap");
  const { x, y, height } = await map.locator(".u-over").boundingBox();
  await page.mouse.move(x + 300, y + height - 2, { steps: 5 });
  await map.getByText("Zoom in").click();
  await page.getByText("Zoom out").waitFor();
  const label = (json) => JSON.parse(json).k.$numberInt ?? "MaxKey";
  assert.deepEqual([label(fields(page).min), label(fields(page).max)], [from, to]);
  assert.match(await page.getByLabel("Period").locator(":checked").textContent(), /^[\d:]+ to [\d:]+$/);
  await screenshot(page, "zoomed");
  await page.getByLabel("Period").selectOption("60");
  await page.getByText("Zoom out").waitFor({ state: "detached" });

  for (const zoom of ["min=%7B&max=1", "seconds=soon"]) {
    await page.goto(`${url}#page=balancer`);
    await page.goto(`${url}#ns=d.c&${zoom}`);
    await page.getByText("The zoom in this link is malformed").waitFor();
  }
}

async function reportOutlastsBack(page) {
  await page.goto(`${url}#ns=d.c`);
  await page.getByText("Compare shard keys").click();
  await page.getByText("What decided the ranking").waitFor();
  await page.getByRole("link", { name: "Members" }).click();
  await page.getByText("Config servers").waitFor();
  await page.goBack();
  await page.getByText("What decided the ranking").waitFor({ timeout: 2000 });
  await screenshot(page, "kept-report");
}

async function selectionOutlastsAChangeOfItsText(page) {
  const age = page.getByText("Report as of");
  await age.evaluate(({ firstChild }) => globalThis.getSelection().setBaseAndExtent(firstChild, 2, firstChild, 12));
  await page.getByText(await age.textContent(), { exact: true }).waitFor({ state: "detached" });
  assert.equal(await page.evaluate("getSelection().toString()"), "port as of");
}

async function healthIsUnknownUntilARestartedRouterReplies(page) {
  await page.goto(`${url}#page=overview`);
  await page.locator(".verdict").first().waitFor();
  await (await nextRefresh(page, "clusterOverview")).finished();
  await page.route(/clusterOverview/, () => {});
  await page.route(/health\/live/, (route) => route.abort(), { times: 1 });
  await page.getByText("No answer from the router").waitFor();
  await page.getByText("No answer from the router").waitFor({ state: "detached" });
  assert.ok(await page.getByText("Unknown", { exact: true }).isVisible());
  await page.unrouteAll();
  await page.reload();
}

async function emptyAndUnshardedCollectionsSaySo(page) {
  await admin({ shardCollection: "d.empty", key: { k: 1 } });
  await page.goto(`${url}#ns=d.empty`);
  await page.getByText("all chunks are empty").waitFor();
  await page.goto(`${url}#ns=d.held`);
  await page.getByText("Collection 'd.held' is not sharded").waitFor();
  await page.goto(`${url}#ns=d.none`);
  await page.getByText("Collection 'd.none' does not exist").waitFor();
}

async function backRestoresTheScrollPosition(page) {
  await page.goto(`${url}#page=overview`);
  const link = page.locator(".card", { hasText: "Sharded collections" }).getByRole("link", { name: "d.c" });
  await link.waitFor();
  await page.getByLabel("Heat map of").waitFor();
  await link.scrollIntoViewIfNeeded();
  const position = await page.evaluate("scrollY");
  assert.ok(position > 0);
  await link.click();
  await page.getByText("Chunk map", { exact: true }).waitFor();
  await page.goBack();
  await page.waitForFunction((wanted) => globalThis.scrollY === wanted, position);
}

async function pagesFitAPhone(page) {
  for (const address of [
    "page=overview",
    "page=collections",
    "page=queries",
    "page=operations",
    "page=members",
    "ns=d.c",
  ]) {
    await page.goto(`${url}#${address}`);
    await page.locator("main h2").first().waitFor();
    await page.getByText("Checked at").waitFor();
    if (address === "ns=d.c") {
      await page.getByText("Compare shard keys").tap();
      await page.getByText("What decided the ranking").waitFor();
    }
    await screenshot(page, `phone-${address.split("=")[1]}`);
    const overflowing = await page
      .locator("html, .scroll")
      .evaluateAll((boxes) => boxes.filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.innerText));
    assert.deepEqual(overflowing, [], address);
  }
}

async function zoomByTouchOutlivesAResharding(page) {
  const map = page.getByLabel("Heat map of writes");
  await map.locator(".u-over").tap();
  await map.getByText(/ at [\d:]+ on shard/).waitFor();
  await map.getByText("Zoom in").tap();
  await page.getByText("Zoom out").waitFor();
  await admin({ reshardCollection: "d.c", key: { n: "hashed" } });
  await page.getByText("The zoom does not fit the current shard key").waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /keyHeatMap/);
}

withBrowser(async (browser) => {
  const newPage = async (options) => {
    const page = await browser.newPage(options);
    page.on("pageerror", (error) => assert.fail(error));
    return page;
  };
  const documents = () => Array.from({ length: 200 }, (_, k) => ({ k, n: k }));
  const writer = setInterval(() => db.collection("c").insertMany(documents()).catch(console.error), 1000);
  try {
    await db.createCollection("held");
    await db.collection("c").findOne({ n: 1 });
    const desktop = await newPage({
      viewport: { width: 1280, height: 700 },
      permissions: ["clipboard-read", "clipboard-write"],
    });
    await copyButtonsKeepTheirCommands(desktop);
    await heatMapWorksByKeyboard(desktop);
    await backRestoresTheScrollPosition(desktop);
    await zoomFollowsTheClickedCell(desktop);
    await reportOutlastsBack(desktop);
    await selectionOutlastsAChangeOfItsText(desktop);
    await healthIsUnknownUntilARestartedRouterReplies(desktop);
    await emptyAndUnshardedCollectionsSaySo(desktop);
    await desktop.close();
    const phone = await newPage({ viewport: { width: 390, height: 800 }, hasTouch: true });
    await pagesFitAPhone(phone);
    await zoomByTouchOutlivesAResharding(phone);
  } finally {
    clearInterval(writer);
    await client.close();
  }
});
