// The worker of a queue, or with the argument `add` its producer.
const { Queue, Worker } = await import(`bullmq-${process.env.VERSION}`);
const connection = { host: "redis" };

if (process.argv[2] === "add") {
  const queue = new Queue("mail", { connection }).on("error", () => {});
  for (let number = 1; number <= 20; number++) {
    await queue.add("send", {});
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  await queue.close();
} else {
  new Worker("mail", async (job) => console.log(`sent mail ${job.id}`), { connection })
    .on("ready", () => console.log("working"))
    .on("error", (error) => console.log(`error: ${error.message}`));
}
