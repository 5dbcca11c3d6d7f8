// Starts a standalone server and a secured replica set from the directory of programs in the first argument.
const assert = require("node:assert/strict");
const { MongoClient } = require("mongodb");
const { MongoMemoryReplSet, MongoMemoryServer } = require("mongodb-memory-server-core");

const binary = { systemBinary: `${process.argv[2]}/mongod` };
const instance = { launchTimeout: 120_000 };

async function check(server, options) {
  const client = new MongoClient(server.getUri(), options);
  try {
    const orders = client.db("shop").collection("orders");
    await client.withSession((session) => session.withTransaction(() => orders.insertOne({ _id: 1 }, { session })));
    assert.deepEqual(await orders.find().toArray(), [{ _id: 1 }]);
  } finally {
    await client.close();
    await server.stop();
  }
}

(async () => {
  await check(await MongoMemoryServer.create({ binary, instance }));
  const auth = { enable: true, customRootName: "root", customRootPwd: "secret" };
  const instanceOpts = [instance, instance, instance];
  const replicaSet = await MongoMemoryReplSet.create({ binary, instanceOpts, replSet: { count: 3, auth } });
  await check(replicaSet, { auth: { username: "root", password: "secret" } });
  console.log("scenario passed");
})();
