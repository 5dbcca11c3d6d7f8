const assert = require("node:assert/strict");
const { setTimeout } = require("node:timers/promises");
const mongoose = require("mongoose");

/** Starts an application whose schema declares a search index, and returns its suggestions. */
async function start(uri, name) {
  const connection = await mongoose.createConnection(uri).asPromise();
  const schema = new mongoose.Schema({ name: String }, { autoSearchIndex: true });
  schema.searchIndex({ name: "names", definition: { mappings: { fields: { name: { type: "autocomplete" } } } } });
  const Product = connection.model("Product", schema);
  await Product.init();
  while (!(await Product.listSearchIndexes())[0].queryable) await setTimeout(100);
  await Product.create({ name });
  const found = await Product.aggregate().search({ index: "names", autocomplete: { path: "name", query: "gard" } });
  await connection.close();
  return found.map((product) => product.name).sort();
}

require("./scenario.cjs")(["products"], async (uri) => {
  assert.deepEqual(await start(uri, "Garden chair"), ["Garden chair"]);
  assert.deepEqual(await start(uri, "Garden table"), ["Garden chair", "Garden table"]);
});
