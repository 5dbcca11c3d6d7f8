const assert = require("node:assert/strict");
const { once } = require("node:events");
const http = require("node:http");
process.env.PARSE_SERVER_LOGS_FOLDER = "null";
const { ParseServer } = require("parse-server");

require("./scenario.cjs")(["Shop"], async (databaseURI) => {
  const listener = http.createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  const serverURL = `http://127.0.0.1:${listener.address().port}/parse`;
  const server = new ParseServer({
    databaseURI,
    serverURL,
    appId: "app",
    masterKey: "master",
    maintenanceKey: "maintenance",
    allowClientClassCreation: true,
  });
  listener.on("request", require("express")().use("/parse", (await server.start()).app));
  const { Parse } = globalThis;
  const master = { useMasterKey: true };
  const shops = () => new Parse.Query("Shop");
  const stocks = async (query) => (await query.find()).map((shop) => shop.get("stock"));

  const user = await Parse.User.signUp("ada", "secret");
  await assert.rejects(Parse.User.signUp("ADA", "other"), { code: Parse.Error.USERNAME_TAKEN });
  const sessionToken = (await Parse.User.logIn("ada", "secret")).getSessionToken();
  const saved = await Parse.Object.saveAll(
    Array.from(
      { length: 30 },
      (_, stock) =>
        new Parse.Object("Shop", {
          stock,
          name: stock === 7 ? "green tea" : "coffee",
          tags: [`t${stock % 3}`],
          at: new Parse.GeoPoint(stock, 0),
          owner: user,
        }),
    ),
  );

  assert.deepEqual(await stocks(shops().equalTo("tags", "t1").descending("stock").skip(1).limit(2)), [25, 22]);
  // Parse Server creates the geospatial index from the text of the first error.
  assert.deepEqual(await stocks(shops().near("at", new Parse.GeoPoint(4.2, 0)).limit(3)), [4, 5, 3]);
  assert.deepEqual(await stocks(shops().fullText("name", "tea")), [7]);
  assert.equal((await shops().include("owner").first(master)).get("owner").get("username"), "ada");
  await saved[0].increment("stock", 100).addUnique("tags", "new").save();
  assert.equal((await shops().aggregate([{ $group: { _id: null, total: { $sum: "$stock" } } }], master))[0].total, 535);
  assert.deepEqual((await shops().distinct("tags", master)).sort(), ["new", "t0", "t1", "t2"]);

  saved[1].relation("partners").add(saved.slice(2, 4));
  await saved[1].save();
  await saved[5].setACL(new Parse.ACL(user)).save();
  assert.deepEqual(await stocks(saved[1].relation("partners").query().ascending("stock")), [2, 3]);
  assert.deepEqual([await shops().count(), await shops().count({ sessionToken })], [29, 30]);

  const file = await new Parse.File("note.txt", [104, 105]).save(master);
  assert.equal(await (await fetch(file.url())).text(), "hi");
  await Parse.Object.destroyAll(saved, master);
  assert.equal(await shops().count(master), 0);
});
