const assert = require("node:assert/strict");
const WORKERS = 24;
const JOBS = 480;

require("./scenario.cjs")(["agendaJobs"], async (address, db) => {
  const { Agenda } = await import("agenda");
  const { MongoBackend } = await import("@agendajs/mongo-backend");
  const workers = Array.from(
    { length: WORKERS },
    (_, i) => new Agenda({ backend: new MongoBackend({ address }), name: `worker${i}`, processEvery: 2000 }),
  );
  const runs = new Array(JOBS).fill(0);
  const finished = new Promise((resolve, reject) => {
    let completed = 0;
    for (const worker of workers) {
      worker.define("count", async (job) => void runs[job.attrs.data.number]++, { lockLimit: 4 });
      worker
        .on("error", reject)
        .on("fail", reject)
        .on("complete", () => ++completed === JOBS && resolve());
    }
  });
  await Promise.all(workers.map((worker) => worker.ready));
  for (let number = 0; number < JOBS; number++) await workers[0].now("count", { number });
  await Promise.all([finished, ...workers.map((worker) => worker.start())]);
  await Promise.all(workers.map((worker) => worker.stop(false)));
  assert.deepEqual(new Set(runs), new Set([1]));
  assert.ok((await db.collection("agendaJobs").distinct("lastModifiedBy")).length > 1);

  await workers[0].every("1 hour", "report");
  await workers[1].every("1 hour", "report");
  assert.equal(await workers[2].cancel({ name: "report" }), 1);
});
