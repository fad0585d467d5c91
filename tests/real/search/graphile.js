// A worker of graphile-worker. It exits if its runner ends, so that it is restarted.
const { run } = require("graphile-worker");

async function main() {
  const runner = await run({ connectionString: "postgres://postgres@db/postgres", taskList: { mail() {} } });
  console.log("working");
  await runner.promise;
}

main().catch(console.error).finally(() => process.exit(1));
