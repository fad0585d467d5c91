// Adds documents. NeDB may lose new ones in a power cut, so this checks only those that `fill` has stored before.
const Datastore = require("nedb");
const notes = new Datastore({ filename: "notes.db", autoload: true });
const OLD = 100;

if (process.argv[2] === "fill") {
  notes.insert(Array.from({ length: OLD }, () => ({ isOld: true })));
} else {
  notes.count({ isOld: true }, (error, count) => {
    if (error) throw error;
    if (count !== OLD) throw new Error(`only ${count} old documents are left`);
    setInterval(() => notes.insert({ isOld: false }), 100);
    console.log("working");
  });
}
