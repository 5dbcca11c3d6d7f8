// Repeats a transaction, its change events and a query until the collection "stop" has a document.
const assert = require("node:assert");
const { MongoClient } = require("mongodb");

async function main() {
  const client = await MongoClient.connect(process.argv[2]);
  const database = client.db("d");
  const own = database.collection("node");
  const events = own.watch();
  await events.tryNext();
  for (let id = 0; !(await database.collection("stop").findOne()); id += 2) {
    await client.withSession((session) =>
      session.withTransaction(async () => {
        await own.insertOne({ _id: id }, { session });
        await own.insertOne({ _id: id + 1 }, { session });
      }),
    );
    const seen = [await events.next(), await events.next()].map((event) => event.fullDocument._id);
    assert.deepStrictEqual(new Set(seen), new Set([id, id + 1]));
    assert.strictEqual((await database.collection("rows").find().batchSize(5).toArray()).length, 100);
    console.log("round");
  }
  await events.close();
  await client.close();
}

main().catch((error) => {
  console.log(error);
  process.exit(1);
});
