// Stores and reads a text, and exits if it has changed.
const { createClient } = require("@redis/client");
const log = (error) => console.log(`error: ${error.message}`);
const cache = createClient({ url: "redis://redis" }).on("error", log);
const TEXT = "Grüße aus 東京";

async function visit() {
  await cache.set("greeting", TEXT);
  const text = await cache.get("greeting");
  if (text !== null && text !== TEXT) {
    console.log(`wrong text: ${text}`);
    process.exit(1);
  }
}

cache.connect().catch(log);
setInterval(() => visit().catch(log), 100);
console.log("working");
