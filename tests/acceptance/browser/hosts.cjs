// Usage: node hosts.cjs DIRECTORY FIRST_PORT CA_FILE CERTIFICATE_FILE COMMAND...
// Runs three hosts with access control and TLS, freezes and kills them, and runs the commands that the console offers.
const assert = require("node:assert/strict");
const { execFile, spawn } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const path = require("node:path");
const { promisify } = require("node:util");
const { MongoClient } = require("mongodb");
const { withBrowser } = require("./chromium.cjs");

const [directory, firstPort, caFile, certificate, program, ...parameters] = process.argv
  .slice(2)
  .filter((argument) => argument !== "--");
const PORTS_PER_HOST = 21;
const HOSTS = [0, 1, 2];
const port = (host) => Number(firstPort) + host * PORTS_PER_HOST;
const httpPort = (host) => port(host) + PORTS_PER_HOST - 1;
const address = (host) => `127.0.0.1:${port(host)}`;
const uri = (at) =>
  `mongodb://root:secret@${at}/?directConnection=true&tls=true&tlsCAFile=${encodeURIComponent(caFile)}`;
const url = `https://127.0.0.1:${httpPort(0)}/`;
const file = (name) => path.join(directory, name);
const security = [
  `--keyFile=${file("key")}`,
  "--tlsMode=requireTLS",
  `--tlsCAFile=${caFile}`,
  `--tlsCertificateKeyFile=${certificate}`,
];
const run = promisify(execFile);
const processes = [];

function start(host) {
  processes[host] = spawn(
    program,
    [
      ...parameters,
      "start",
      `--data=${file(`host${host}`)}`,
      `--port=${port(host)}`,
      `--http-port=${httpPort(host)}`,
      `--join=${HOSTS.map(address)}`,
      `--logpath=${file(`host${host}.log`)}`,
      "--wiredTigerCacheSizeGB=0.125",
      "--tlsAllowConnectionsWithoutCertificates",
      ...security,
    ],
    { stdio: ["ignore", "ignore", "inherit"] },
  );
}

const kill = (...hosts) =>
  Promise.all(hosts.map((host) => processes[host].kill("SIGKILL") && once(processes[host], "exit")));

async function withClient(at, task) {
  const client = new MongoClient(uri(at), { appName: "shop" });
  try {
    return await task(client);
  } finally {
    await client.close();
  }
}

const screenshot = (page, name) =>
  page.screenshot({ path: `target/screenshots/hosts-${name}.png`, fullPage: true, caret: "initial" });
const shows = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor();
const problem = (page, text) => page.locator(".problem", { hasText: text });

/** Runs the only command of an element in mongosh. */
async function follow(container) {
  const command = await container.locator(".command code").textContent();
  await run("node_modules/.bin/mongosh", ["--quiet", "--norc", uri(address(0)), "--eval", command]);
}

/** Returns a function that tells whether the health has been shown as a text since this call. */
async function watchHealth(page, text) {
  const seen = await page.evaluateHandle((wanted) => {
    const { document, MutationObserver } = globalThis;
    const state = { shown: false };
    const check = () => (state.shown ||= document.querySelector(".tiles strong")?.innerText === wanted);
    new MutationObserver(check).observe(document.body, {
      subtree: true,
      childList: true,
      attributes: true,
      characterData: true,
    });
    return state;
  }, text);
  return () => seen.evaluate(({ shown }) => shown);
}

async function healthyHostsAreAllReached(page) {
  await page.goto(url);
  await shows(page, "Healthy");
  await shows(page, "3 of 3 processes up");
  await shows(page, `${address(2)} and its members`);
  await screenshot(page, "healthy");

  const { shards } = await (await page.request.get(`${url}api/clusterOverview`)).json();
  const secondary = shards[0].members.find(({ state }) => state === "SECONDARY").host;
  await withClient(secondary, async (client) => {
    const options = { tailable: true, awaitData: true, maxAwaitTimeMS: 60000, comment: "waits on a secondary" };
    const waiting = client.db("local").collection("oplog.rs").find({ op: "none" }, options).next();
    waiting.catch(() => {}); // Closing the client ends it.
    await page.goto(`${url}#page=operations`);
    await page.locator("tr", { hasText: "waits on a secondary" }).getByRole("link", { name: secondary }).waitFor();
    await screenshot(page, "operations");
    assert.doesNotMatch(await page.locator("main").innerText(), /unreachable/);
  });
}

/** The tenant's queries go through another router than the console's. */
const aTenantIsLimitedAndReleased = (page) =>
  withClient(address(1), async (client) => {
    const orders = client.db("saas").collection("orders");
    await client.db("admin").command({ shardCollection: "saas.orders", key: { _id: "hashed" } });
    await orders.insertMany(Array.from({ length: 100 }, (_, n) => ({ tenant: n % 2 ? "<b>acme" : "bolt", n })));
    await client.db("admin").command({ configureTenants: "saas", field: "tenant" });
    const query = (tenant) => orders.find({ tenant }, { batchSize: 5 }).toArray();
    await query("<b>acme");

    await page.goto(`${url}#page=tenants`);
    const row = page.locator(".card", { hasText: "Most time" }).locator("tr", { hasText: "<b>acme" });
    await follow(row);
    await row.getByText("It is rejected for this tenant").waitFor();
    await assert.rejects(query("<b>acme"), { codeName: "QueryRejectedBySettings" });
    assert.equal((await query("bolt")).length, 50);
    await screenshot(page, "tenants");
    assert.doesNotMatch(await page.locator("main").innerText(), /unreachable/);

    await page.goto(`${url}#page=queries`);
    const rejections = page.locator(".card", { hasText: "Rejections in force" });
    await rejections.locator("[data-label=Queries]").getByText("1", { exact: true }).waitFor();
    await shows(page, 'getCollection("orders").createIndex');
    await screenshot(page, "queries");
    await follow(rejections);
    await rejections.waitFor({ state: "detached" });
    assert.equal((await query("<b>acme")).length, 50);
  });

async function aFrozenHostLeavesTheHealthKnown(page) {
  await page.goto(`${url}#page=overview`);
  await shows(page, "Healthy");
  processes[2].kill("SIGSTOP");
  await problem(page, `Host ${address(2)} is away`).waitFor();
  await problem(page, "no primary").waitFor({ state: "detached" });
  const wasUnknown = await watchHealth(page, "Unknown");
  for (let reply = 0; reply < 4; reply++) await page.waitForResponse(/clusterOverview/);
  assert.ok(!(await wasUnknown()));
}

async function aLostHostOffersNoRemovalThatWouldBlock(page) {
  await kill(2);
  const away = problem(page, "Start it, or a replacement");
  await away.waitFor();
  await shows(page, "2 of 3 processes up");
  assert.equal(await page.getByRole("alert").innerText(), `No answer from ${address(2)}.`);
  assert.equal(await page.locator(".problem .command").count(), 0);
  await screenshot(page, "one-lost");

  await withClient(address(0), (client) => client.db("admin").command({ removeHost: address(2) }));
  const blocked = problem(page, "is blocked");
  await blocked.waitFor();
  await screenshot(page, "blocked");
  await follow(blocked);
  await blocked.waitFor({ state: "detached" });
}

async function showsTheLostMajority(page) {
  const card = problem(page, `Hosts ${address(1)} and ${address(2)} do not answer. Start one of them`);
  await card.getByText(/^config/).waitFor();
  await shows(page, "1 of 3 processes up");
  const hosts = page.locator(".card", { has: page.getByRole("heading", { name: "Hosts", exact: true }) });
  assert.equal(await hosts.getByText("away", { exact: true }).count(), 2);
  assert.doesNotMatch(await page.locator("main").innerText(), /mongod/);
  assert.equal(await card.locator(".command").count(), 0);
  return card;
}

async function aLostMajorityLinksItsRunbook(page) {
  await kill(1);
  const card = await showsTheLostMajority(page);
  await screenshot(page, "two-lost");
  const [runbook] = await Promise.all([page.waitForEvent("popup"), card.getByRole("link").click()]);
  await shows(runbook, "Recover from a lost majority");
  await runbook.close();

  const desktop = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 800 });
  await page.screenshot({ path: "target/screenshots/hosts-phone.png", caret: "initial" });
  assert.ok((await page.getByRole("alert").boundingBox()).height <= 70);
  await page.setViewportSize(desktop);
}

async function aRestartedHostStillNamesTheOthers(page) {
  await kill(0);
  await shows(page, "No answer from the router");
  start(0);
  await page.locator(".stale .tiles").waitFor({ state: "detached" });
  await showsTheLostMajority(page);
  await screenshot(page, "restarted");
}

async function startingTheHostsEndsTheProblems(page) {
  start(1);
  await problem(page, "no primary").waitFor({ state: "detached" });
  start(2);
  await shows(page, "Healthy");
}

withBrowser(async (browser) => {
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    httpCredentials: { username: "root", password: "secret" },
    ignoreHTTPSErrors: true, // The browser does not know the test's authority.
  });
  context.setDefaultTimeout(60000);
  const page = await context.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.stack));
  try {
    fs.writeFileSync(file("key"), "aKeyThatAllHostsOfATestShare", { mode: 0o600 });
    fs.writeFileSync(file("password"), "secret", { mode: 0o600 });
    HOSTS.forEach(start);
    await run(program, [...parameters, "init", address(0), `--rootPasswordFile=${file("password")}`, ...security]);
    await healthyHostsAreAllReached(page);
    await aTenantIsLimitedAndReleased(page);
    await aFrozenHostLeavesTheHealthKnown(page);
    await aLostHostOffersNoRemovalThatWouldBlock(page);
    await aLostMajorityLinksItsRunbook(page);
    await aRestartedHostStillNamesTheOthers(page);
    await startingTheHostsEndsTheProblems(page);
    assert.deepEqual(errors, []);
  } finally {
    await screenshot(page, "last").finally(() => processes.forEach((host) => host.kill("SIGKILL")));
  }
});
