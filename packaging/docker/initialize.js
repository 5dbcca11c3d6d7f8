// Initializes the server on localhost: its replica set, the user root and, on the router, the shards. Idempotent.
/* global connect, print, process, sleep */
const SHARDS = ["shard0", "shard1"];
const ATTEMPTS = 60;
const password = process.env.OSTRAKA_ROOT_PASSWORD;

function initialize() {
  const admin = connect("mongodb://127.0.0.1:27017/admin?directConnection=true&tls=true&tlsCAFile=/keys/ca.pem");
  const hello = admin.hello();
  const router = hello.msg === "isdbgrid";
  if (!router && !hello.setName) admin.runCommand({ replSetInitiate: {} });
  try {
    admin.auth("root", password);
  } catch (error) {
    if (error.codeName !== "AuthenticationFailed") throw error;
    admin.createUser({ user: "root", pwd: password, roles: ["root"] });
    admin.auth("root", password);
  }
  if (router) {
    for (const shard of SHARDS) admin.runCommand({ addShard: `${shard}/${shard}:27017` });
  }
}

for (let attempt = 1; ; attempt++) {
  try {
    initialize();
    break;
  } catch (error) {
    if (error.codeName === "Unauthorized")
      throw new Error("OSTRAKA_ROOT_PASSWORD is not the password of root.", { cause: error });
    if (attempt === ATTEMPTS) throw error;
    print(`Waiting for the server: ${error.message}`);
    sleep(1000);
  }
}
print("Ready.");
