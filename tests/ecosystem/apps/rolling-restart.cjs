// Reads a change stream until its last event, and exports a collection again and again meanwhile.
// Arguments: the connection string, the export's filter and the number of its documents.
const assert = require("node:assert");
const { MongoClient, MongoError } = require("mongodb");

const [uri, filter, count] = process.argv.slice(2);

async function exportAll(collection) {
  let read = 0;
  try {
    for await (const document of collection.find(JSON.parse(filter)).batchSize(50).stream()) {
      assert.ok(document._id >= 0);
      read++;
    }
  } catch (error) {
    if (!(error instanceof MongoError)) throw error;
    console.log(`export failed: ${error.message}`);
    return;
  }
  assert.strictEqual(read, Number(count), "the export ended early without an error");
  console.log("export complete");
}

async function watch(stream) {
  for (let expected = 0; ; expected++) {
    const { fullDocument } = await stream.next();
    assert.strictEqual(fullDocument._id, expected);
    if (fullDocument.last) return;
  }
}

async function main() {
  const client = await MongoClient.connect(uri);
  const database = client.db("restart");
  const stream = database.collection("events").watch();
  await stream.tryNext();
  console.log("watching");
  let watching = true;
  const exportRepeatedly = async () => {
    while (watching) await exportAll(database.collection("items"));
  };
  await Promise.all([watch(stream).then(() => (watching = false)), exportRepeatedly()]);
  await client.close();
  console.log("scenario passed");
}

main().catch((error) => {
  console.log(error);
  process.exit(1);
});
