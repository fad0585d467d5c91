// The worker of a queue. With the argument `add`, it adds jobs for 10 s instead.
const { Queue, Worker } = require("bullmq");
// Without keepalive, a request waits forever after a power cut of Redis.
const connection = { host: "redis", keepAlive: 5000 };
const log = (error) => console.log(`error: ${error.message}`);

if (process.argv[2] === "add") {
  const queue = new Queue("mail", { connection }).on("error", log);
  setInterval(() => queue.add("send", {}).catch(log), 1000);
  setTimeout(() => process.exit(0), 10_000);
} else {
  const worker = new Worker("mail", async (job) => console.log(`sent ${job.id}`), { connection }).on("error", log);
  // This state shows whether a stuck worker has the published bug.
  worker.backend.blockingClient.then((it) => setInterval(() => console.log(`connection: ${it.status}`), 10_000), log);
  console.log("working");
}
