// Repeats the idle worker of graphile-worker without the simulation, with a PostgreSQL of its own on a Unix socket.
// A proxy on loopback resets one connection, unless the argument is `control`. Do not run it as root.
const { execFileSync } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const net = require("node:net");
const os = require("node:os");
const { setTimeout: sleep } = require("node:timers/promises");
const { run } = require("graphile-worker");

const folder = fs.mkdtempSync(`${os.tmpdir()}/graphile-`);
const execute = (program, ...args) => execFileSync(program, ["-D", folder, ...args], { cwd: folder });
execute("initdb", "--no-sync", "--auth=trust", "-U", "postgres");
execute("pg_ctl", "-l", "log", "-o", `-h '' -k '${folder}' -p 5432`, "start");
process.on("SIGINT", () => process.exit(130));
process.on("exit", () => {
  execute("pg_ctl", "-m", "immediate", "stop");
  fs.rmSync(folder, { recursive: true });
});

// The statement that registers the names of the tasks. Those of the migrations have no parameter.
const REGISTRATION = /insert into \S+_private_tasks .*unnest\(\$1/;
let resets = 0;
const proxy = net.createServer((client) => {
  const db = net.connect(`${folder}/.s.PGSQL.5432`);
  for (const end of [client, db]) end.on("error", () => {});
  db.pipe(client);
  client.on("close", () => db.destroy());
  client.on("data", (bytes) => {
    if (process.argv[2] === "control" || resets > 0 || !REGISTRATION.test(bytes)) return db.write(bytes);
    resets++;
    client.resetAndDestroy();
  });
});

async function main() {
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const connectionString = `postgres://postgres@127.0.0.1:${proxy.address().port}/postgres`;
  let done = 0;
  const runner = await run({ connectionString, taskList: { mail: () => void done++ } });
  runner.promise.finally(() => console.log("the runner has ended"));
  for (let job = 0; job < 10; job++) {
    await runner.addJob("mail");
    await sleep(2000);
  }
  console.log(`resets: ${resets}; ${done} of 10 jobs ran`);
  process.exit();
}

main();
