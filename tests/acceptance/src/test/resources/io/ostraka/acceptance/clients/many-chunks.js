// sh.status() beside reading the same chunks, the best of several rounds each.
db.adminCommand({shardCollection: "many.chunks", key: {k: "hashed"}, numInitialChunks: 5000});
const config = db.getSiblingDB("config");
const millis = (call) => {
    const begun = performance.now();
    call();
    return performance.now() - begun;
};
let reading = Infinity;
let status = Infinity;
for (let i = 0; i < 7; i++) {
    reading = Math.min(reading, millis(() => config.chunks.find().toArray()));
    status = Math.min(status, millis(() => sh.status()));
}
print(`chunks=${config.chunks.countDocuments()} reading=${reading.toFixed(0)} status=${status.toFixed(0)}`);
