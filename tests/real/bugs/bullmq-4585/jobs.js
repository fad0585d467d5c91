// The worker of a queue. With the argument `add`, it adds jobs for 15 s instead.
const { Queue, Worker } = require("bullmq");
const connection = { host: "redis" };
const log = (error) => console.log(`error: ${error.message}`);

if (process.argv[2] === "add") {
  const queue = new Queue("mail", { connection }).on("error", log);
  setInterval(() => queue.add("send", {}).catch(log), 1000);
  setTimeout(() => process.exit(0), 15_000);
} else {
  new Worker("mail", async (job) => console.log(`sent mail ${job.id}`), { connection }).on("error", log);
  console.log("working");
}
