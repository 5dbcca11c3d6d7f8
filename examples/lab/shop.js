// Fills the database "shop" and prints a workload for it, one command per line. See docs/guides/choosing-a-shard-key.md#plan-a-database.
const shop = db.getSiblingDB("shop");
let seed = 1;
const random = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
const fill = (name, length, create) => shop[name].insertMany(Array.from({length}, (_, i) => create(i)));
const createdAt = (hour) => new Date(Date.UTC(2025, 0, 1, hour));
const region = () => ["EU", "US", "US"][random(3)];
const order = (i) => ({_id: i, userId: random(5000), region: region(), createdAt: createdAt(i)});
const line = (i) => ({orderId: Math.floor(i / 3), sku: random(400), createdAt: createdAt(i / 3)});

fill("users", 5000, (i) => ({_id: i, email: `u${i}@example.com`, username: `u${i}`, createdAt: createdAt(i)}));
shop.users.createIndexes([{email: 1}, {username: 1}], {unique: true});
fill("orders", 5000, order);
fill("lines", 15000, line);
fill("parcels", 5000, (i) => ({_id: i, trackingCode: `T${random(1e9)}`, createdAt: createdAt(i)}));
fill("taxRates", 30, (i) => ({_id: i, percent: random(25)}));

const commands = [];
const find = (name, filter) => commands.push({find: name, filter});
const join = {$lookup: {from: "lines", localField: "_id", foreignField: "orderId", as: "lines"}};
for (let i = 0; i < 600; i++) {
  commands.push({aggregate: "orders", pipeline: [{$match: {_id: random(5000)}}, join]});
  find("users", i % 3 ? {_id: random(5000)} : {email: `u${random(5000)}@example.com`});
  find("parcels", i % 5 < 3 ? {_id: random(5000)} : {trackingCode: `T${random(1e9)}`});
  if (i % 10 === 0) {
    const transaction = {lsid: {id: 1}, txnNumber: i, autocommit: false};
    commands.push({insert: "orders", documents: [order(5000 + i)], ...transaction});
    commands.push({insert: "lines", documents: [line(3 * (5000 + i))], ...transaction});
    commands.push({insert: "users", documents: [{}]}, {insert: "parcels", documents: [{}]});
    find("lines", {sku: random(400)});
  }
}
print(commands.map((command) => EJSON.stringify(command)).join("\n"));
