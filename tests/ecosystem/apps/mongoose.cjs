// Arguments: the URI of an empty Ostraka cluster, the ostraka launcher, MongoDB's programs, a directory and a free port.
const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");
const { setTimeout: pause } = require("node:timers/promises");
const mongoose = require("mongoose");

const [cluster, ostraka, programs, directory, port] = process.argv.slice(2);
const source = `mongodb://127.0.0.1:${port}`;
const DUPLICATE_KEY = 11000;
const WRITES_BLOCKED = 371;
const TENANTS = 200;
const USERS = 4000;

function start(program, ...args) {
  const child = spawn(program, args, { cwd: directory });
  const run = { child, stdout: "", output: "" };
  child.stdout.on("data", (text) => ((run.stdout += text), (run.output += text)));
  child.stderr.on("data", (text) => (run.output += text));
  run.ended = new Promise((resolve) => child.on("close", resolve));
  process.on("exit", () => child.kill("SIGKILL"));
  return run;
}

async function succeed(program, ...args) {
  const run = start(program, ...args);
  assert.equal(await run.ended, 0, run.output);
  return run.stdout;
}

async function until(subject, condition) {
  const deadline = Date.now() + 300_000;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `Timed out: ${subject()}`);
    await pause(200);
  }
}

/** Opens the application. Its second release changes one unique index and adds another. */
async function open(uri, release, keys = {}) {
  const connection = await mongoose.createConnection(`${uri}/saas`, { autoIndex: false }).asPromise();
  const model = (name, fields, indexes, options = {}) => {
    const schema = new mongoose.Schema(fields, { collection: name, ...options });
    indexes.forEach(([key, properties]) => schema.index(key, properties));
    const key = keys[name];
    if (key && !indexes.some(([declared]) => JSON.stringify(declared) === JSON.stringify(key))) {
      schema.index(key);
    }
    return connection.model(name, schema);
  };
  const userIndexes =
    release === 1
      ? [[{ email: 1 }, { unique: true }]]
      : [
          [{ email: 1 }, { unique: true, sparse: true }],
          [{ handle: 1 }, { unique: true, sparse: true }],
        ];
  return {
    connection,
    release,
    User: model("users", { tenant: Number, email: String, handle: String, visits: Number, bio: String }, userIndexes),
    Project: model("projects", { tenant: Number, slug: String, text: String }, [
      [{ tenant: 1, slug: 1 }, { unique: true }],
    ]),
    Metric: model("metrics", { at: Date, host: String }, [[{ host: 1, at: 1 }]], {
      timeseries: { timeField: "at", metaField: "host" },
      expireAfterSeconds: 86400,
    }),
  };
}

async function assertRejectsDuplicates({ User, Project, release }, tenant) {
  const duplicate = { code: DUPLICATE_KEY };
  await assert.rejects(User.create({ tenant, email: "user0@example.com" }), duplicate);
  await assert.rejects(Project.create({ tenant: 0, slug: "p0" }), duplicate);
  if (release === 2) {
    await assert.rejects(User.create({ tenant, handle: "user0" }), duplicate);
  }
}

async function startMongodb() {
  fs.mkdirSync(path.join(directory, "data"));
  const options = `--replSet rs --bind_ip 127.0.0.1 --nounixsocket --dbpath data --logpath mongod.log --port ${port}`;
  start(path.join(programs, "mongod"), ...options.split(" "));
  const client = await mongoose.mongo.MongoClient.connect(`${source}/?directConnection=true`);
  await client.db("admin").command({ replSetInitiate: {} });
  await client.close();
}

async function load(app) {
  await app.connection.syncIndexes();
  const text = "x".repeat(300);
  const numbers = Array.from({ length: USERS }, (_, i) => i);
  const users = await app.User.insertMany(
    numbers.map((i) => ({ tenant: i % TENANTS, email: `user${i}@example.com`, handle: `user${i}`, bio: text })),
  );
  await app.Project.insertMany(numbers.map((i) => ({ tenant: i % TENANTS, slug: `p${i}`, text })));
  await app.Metric.insertMany(numbers.slice(0, 50).map((i) => ({ at: new Date(), host: `h${i % 5}` })));
  // The log must not include the import.
  await app.connection.db.admin().command({ logRotate: 1 });
  await app.connection.db.command({ profile: 0, slowms: -1 });
  for (let i = 0; i < 400; i++) {
    await app.User.findById(users[(i * 37) % USERS]._id);
    await app.User.updateOne({ _id: users[(i * 53) % USERS]._id }, { $inc: { visits: 1 } });
    await app.Project.find({ tenant: i % TENANTS });
  }
  await app.connection.db.command({ profile: 0, slowms: 100 });
}

/** Signs users up without a break, and tries to duplicate one after each. */
class Traffic {
  acknowledged = 0;
  duplicates = true;
  #stopped = false;

  constructor(app) {
    this.app = app;
    this.done = this.#run();
  }

  async #run() {
    for (let n = 0; !this.#stopped; n++) {
      const app = this.app;
      try {
        await app.User.create({ tenant: n % TENANTS, email: `new${n}@example.com`, handle: `new${n}` });
        this.acknowledged++;
        if (this.duplicates) {
          await assertRejectsDuplicates(app, n % TENANTS);
        }
      } catch (error) {
        assert.equal((error.actual ?? error).code, WRITES_BLOCKED, error);
      }
      await pause(10);
    }
  }

  async advance() {
    const goal = this.acknowledged + 20;
    await until(
      () => "sign-ups",
      () => this.acknowledged >= goal,
    );
  }

  stop() {
    this.#stopped = true;
    return this.done;
  }
}

async function move(traffic, keys) {
  const pair = ["--from", source, "--to", cluster];
  await succeed(ostraka, "sync", "check", ...pair, "--plan", "plan.json");
  const sync = start(ostraka, "sync", ...pair, "--plan", "plan.json");
  await until(
    () => sync.output,
    () => sync.output.includes("Following the source"),
  );
  await traffic.advance();
  await succeed(ostraka, "sync", "verify", ...pair);
  await succeed(ostraka, "sync", "cutover", ...pair);
  traffic.app = await open(cluster, 1, keys);
  await traffic.advance();
}

async function changeIndexes(traffic, keys) {
  const next = await open(cluster, 2, keys);
  // As on MongoDB, nothing enforces an index between its drop and its creation.
  traffic.duplicates = false;
  await traffic.advance();
  for (const [name, result] of Object.entries(await next.connection.syncIndexes())) {
    assert.deepEqual(result, name === "users" ? ["email_1"] : [], name);
  }
  for (const model of [next.User, next.Project, next.Metric]) {
    assert.deepEqual((await model.diffIndexes()).toDrop, []);
  }
  Object.assign(traffic, { app: next, duplicates: true });
  await traffic.advance();
}

async function removeShard(traffic) {
  const client = traffic.app.connection.getClient();
  const { primary } = await client.db("config").collection("databases").findOne({ _id: "saas" });
  let reply;
  await until(
    () => JSON.stringify(reply),
    async () => (reply = await client.db("admin").command({ removeShard: primary })).state === "completed",
  );
  await traffic.advance();
}

async function assertWhole(app, users) {
  assert.equal(await app.User.countDocuments(), users);
  assert.equal((await app.User.distinct("email")).length, users);
  assert.equal(await app.Project.countDocuments(), USERS);
  assert.equal(await app.Metric.countDocuments(), 50);
  for (let tenant = 0; tenant < 20; tenant++) {
    await assertRejectsDuplicates(app, tenant);
  }
}

async function dumpAndRestore(app, old, keys, users) {
  const restore = (uri) => succeed(path.join(programs, "mongorestore"), `--uri=${uri}`, "dump");
  await succeed(path.join(programs, "mongodump"), `--uri=${cluster}`, "--db=saas", "--out=dump");
  await app.connection.dropDatabase();
  for (const [name, key] of Object.entries(keys)) {
    await app.connection.db.admin().command({ shardCollection: `saas.${name}`, key, globalUniqueIndexes: true });
  }
  await restore(cluster);
  await assertWhole(app, users);

  await old.connection.db.admin().command({ setUserWriteBlockMode: 1, global: false });
  await old.connection.dropDatabase();
  await restore(source);
  await assertWhole(await open(source, 2, keys), users);
}

async function main() {
  await startMongodb();
  const old = await open(source, 1);
  await load(old);
  const options = "--database saas --queries mongod.log --target ostraka --shards 3 --json";
  const plan = await succeed(ostraka, "lab", "--uri", source, ...options.split(" "));
  fs.writeFileSync(path.join(directory, "plan.json"), plan);
  const sharded = JSON.parse(plan).collections.filter((entry) => entry.shard);
  const keys = Object.fromEntries(sharded.map((entry) => [entry.namespace.replace("saas.", ""), entry.key]));
  assert.deepEqual(Object.keys(keys).sort(), ["projects", "users"]);
  assert.equal(keys.users.email, undefined);

  const traffic = new Traffic(old);
  await move(traffic, keys);
  await changeIndexes(traffic, keys);
  await removeShard(traffic);
  await traffic.stop();
  await assertWhole(traffic.app, USERS + traffic.acknowledged);
  await dumpAndRestore(traffic.app, old, keys, USERS + traffic.acknowledged);
  console.log("scenario passed");
  process.exit(0);
}

main();
