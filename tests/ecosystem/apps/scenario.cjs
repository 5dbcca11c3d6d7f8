const { MongoClient } = require("mongodb");

/** Runs a scenario on the database in the first argument, after sharding some of its collections by hashed _id. */
module.exports = async (collections, scenario) => {
  const uri = process.argv[2];
  const db = (await MongoClient.connect(uri)).db();
  for (const name of collections) {
    await db.admin().command({ shardCollection: `${db.databaseName}.${name}`, key: { _id: "hashed" } });
  }
  await scenario(uri, db);
  console.log("scenario passed");
  process.exit(0);
};
