// Times a collection page from navigation until everything is drawn, each round in a fresh browser profile.
// Usage: node tests/bench/console/page-load.cjs [CHUNKS [ROUNDS]]. Needs Chromium, and "npm ci" in tests/acceptance/.
const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const path = require("node:path");
const readline = require("node:readline");
const { MongoClient } = require("../../acceptance/node_modules/mongodb");
const { withBrowser } = require("../../acceptance/browser/chromium.cjs");

const [chunks = 50000, rounds = 7] = process.argv.slice(2).map(Number);
const LOAD_MILLIS = 10000;

async function addresses(cluster) {
  let url;
  for await (const line of readline.createInterface(cluster.stdout)) {
    url ??= line.match(/http:\S+/)?.[0];
    if (line.includes("mongodb://")) return { url, uri: line.match(/mongodb:[^"]+/)[0] };
  }
  throw new Error("The cluster did not start.");
}

async function prepare(uri) {
  const client = await MongoClient.connect(uri);
  await client.db("admin").command({ balancerStop: 1 });
  await client.db("admin").command({ shardCollection: "d.c", key: { _id: "hashed" }, numInitialChunks: chunks });
  const collection = client.db("d").collection("c");
  for (const end = Date.now() + LOAD_MILLIS; Date.now() < end;) {
    const { insertedIds } = await collection.insertMany(Array.from({ length: 100 }, () => ({})));
    await collection.find({ _id: { $in: Object.values(insertedIds) } }).toArray();
  }
  await client.close();
}

async function measure(browser, url) {
  const page = await browser.newPage();
  await page.goto(`${url}#ns=d.c`);
  const millis = await page.evaluate(
    () =>
      new Promise((resolve) =>
        new PerformanceObserver((marks) => resolve(marks.getEntries()[0].startTime)).observe({
          type: "mark",
          buffered: true,
        }),
      ),
  );
  assert.equal(await page.getByText(`${chunks.toLocaleString("en")} chunks in order`).count(), 1);
  assert.equal(await page.locator("canvas").count(), 4);
  await page.close();
  return Math.round(millis);
}

withBrowser(async (browser) => {
  const launcher = process.env.OSTRAKA_LAUNCHER ?? path.join(__dirname, "../../../ostraka");
  const cluster = spawn(launcher, "cluster --shards 7 --port 0 --http-port 0".split(" "), {
    stdio: ["ignore", "pipe", "inherit"],
  });
  try {
    const { url, uri } = await addresses(cluster);
    await prepare(uri);
    const times = [];
    while (times.length < rounds) times.push(await measure(browser, url));
    console.log(
      `${chunks} chunks: first ${times[0]} ms, median ${times.toSorted((a, b) => a - b)[rounds >> 1]} ms (${times.join(", ")})`,
    );
  } finally {
    cluster.kill();
  }
});
