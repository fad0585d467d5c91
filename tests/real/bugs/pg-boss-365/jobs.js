// Adds a job each second, and works on it. It handles all errors that the library reports.
const PgBoss = require("pg-boss");
const { setTimeout: sleep } = require("node:timers/promises");
const log = (error) => console.log(`error: ${error.message}`);
const database = { host: "db", user: "postgres", connectionTimeoutMillis: 5000, query_timeout: 5000 };
// With their defaults, these timers would not fire within a run.
const timers = { cronMonitorIntervalSeconds: 5, clockMonitorIntervalSeconds: 5 };

async function main() {
  let boss;
  while (!(boss = await new PgBoss({ ...database, ...timers }).on("error", log).start().catch(log))) await sleep(1000);
  await boss.work("mail", async (job) => console.log(`sent mail ${job.id}`));
  setInterval(() => boss.send("mail", {}).catch(log), 1000);
  console.log("working");
}

main();
