//! The arrows of a counterexample agree with the trace: each message occurs once, with its true ends and order.
//!
//! The oracle reads only the trace's file. It finds the sender of a message by the numbers of events.

use crate::counterexamples::page;
use crate::sandbox::Room;
use serde_json::Value;

const ALGORITHMS: [&str; 7] =
    ["raft", "paxos", "pbft", "bully", "ring", "two-phase-commit", "saga"];

#[test]
fn sized_each_message_is_drawn_once_with_its_true_ends_and_order() {
    let mut overtaken = 0;
    for algorithm in support::one_in(3, ALGORITHMS) {
        let bugs = Room::new().run(&format!("list bugs {algorithm} --format json")).ended(0).json();
        let bugs = bugs.as_array().unwrap();

        let mut drawn = 0;
        for bug in bugs.iter().step_by(bugs.len() / support::sized(1, 3)) {
            let Some(run) = Run::of(algorithm, bug["id"].as_str().unwrap()) else { continue };
            assert_eq!(run.mistakes(), [""; 0], "{bug}");
            drawn += run.arrows().len();
            overtaken += run
                .arrows()
                .iter()
                .filter(|arrow| number(&arrow["end"]) > number(&arrow["start"]) + 2)
                .count();

            // The terminal has at most one head for each arrow. Its legend has one more cross.
            let heads = run.text.lines().filter(|line| !line.contains("lost message"));
            let heads = heads.flat_map(str::chars).filter(|sign| "◄►✗".contains(*sign));
            assert!(heads.count() <= run.arrows().len(), "{}", run.text);
        }
        assert!(drawn > 0, "no bug of {algorithm} was found");
    }
    assert!(overtaken > 0, "some arrow must cross a row");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_oracle_finds_an_arrow_that_is_wrong() {
    let mut run = Run::of("two-phase-commit", "timeout-abort-when-prepared").unwrap();
    assert_eq!(run.mistakes(), [""; 0]);

    let right = run.page.clone();
    let index = run.arrows().iter().position(|arrow| number(&arrow["end"]) % 2 == 1).unwrap();
    let edits: [fn(&mut Vec<Value>, usize); 5] = [
        |arrows, index| arrows.push(arrows[index].clone()),
        |arrows, index| drop(arrows.remove(index)),
        |arrows, index| arrows[index]["end"] = arrows[index]["start"].clone(),
        |arrows, index| arrows[index]["from"] = arrows[index]["to"].clone(),
        |arrows, index| arrows[index]["sent"] = (number(&arrows[index]["sent"]) - 1).into(),
    ];
    for (number, edit) in edits.iter().enumerate() {
        run.page = right.clone();
        edit(run.page["failure"]["arrows"].as_array_mut().unwrap(), index);
        assert!(!run.mistakes().is_empty(), "edit {number}");
    }
}

/// A shrunk failure in its three forms.
struct Run {
    page: Value,
    text: String,
    steps: Vec<Value>,
}

impl Run {
    /// None if a few seeds do not find the bug.
    fn of(algorithm: &str, bug: &str) -> Option<Run> {
        let room = Room::new();
        room.run(&format!("fuzz {algorithm} --bug {bug} --seeds 6"));
        if !room.path("failures").exists() {
            return None;
        }

        let text = room.run("replay last --report p.html --trace t.jsonl").ended(1).out;
        let lines = room.read("t.jsonl");
        let lines = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let steps = Vec::from_iter(lines.filter(|line| line["step"].is_u64()));
        Some(Run { page: page(&room, "p.html"), text, steps })
    }

    fn arrows(&self) -> &[Value] {
        self.page["failure"]["arrows"].as_array().unwrap()
    }

    fn rows(&self) -> &[Value] {
        self.page["failure"]["steps"].as_array().unwrap()
    }

    fn step(&self, number: &Value) -> &Value {
        self.steps.iter().find(|step| step["step"] == *number).unwrap_or(&Value::Null)
    }

    fn name(&self, lane: &Value) -> &Value {
        &self.page["lanes"][number(lane)]["name"]
    }

    fn mistakes(&self) -> Vec<String> {
        let mut all = Vec::new();
        for arrow in self.arrows() {
            all.extend(self.mistake_of(arrow).map(|mistake| format!("{mistake}: {arrow}")));
        }

        // A row that receives a message from another column has exactly one arrow that ends in it.
        let columns = Vec::from_iter(
            self.page["failure"]["lanes"].as_array().unwrap().iter().map(|lane| self.name(lane)),
        );
        for (index, row) in self.rows().iter().enumerate() {
            let step = self.step(&row["step"]);
            let from = &step["cause"]["from"];
            let arrows =
                self.arrows().iter().filter(|arrow| number(&arrow["end"]) == 2 * index + 1);
            if columns.contains(&from) && *from != step["node"] && arrows.count() != 1 {
                all.push(format!("row {index} does not have one arrow"));
            }
        }
        all
    }

    fn mistake_of(&self, arrow: &Value) -> Option<&'static str> {
        let (from, to) = (self.name(&arrow["from"]), self.name(&arrow["to"]));
        let sender = self.step(&arrow["sent"]);
        let mut effects = sender["effects"].as_array().into_iter().flatten();
        if sender["node"] != *from
            || !effects.any(|effect| effect["to"] == *to || effect["to"] == "peers")
        {
            return Some("its step sends no such message");
        }
        if number(&arrow["start"]) >= number(&arrow["end"]) {
            return Some("it does not point downwards");
        }
        if !self.is_at(&arrow["start"], &arrow["from"], number(&arrow["sent"])) {
            return Some("it starts at the wrong place");
        }

        let identity = |arrow: &Value| {
            ["sent", "to", "kind", "content", "received"].map(|key| arrow[key].clone())
        };

        // One fsync can release a message together with its repetition.
        let is_copy =
            |it: &&Value| it["kind"] == arrow["kind"] && (it["to"] == *to || it["to"] == "peers");
        let copies = sender["effects"].as_array().into_iter().flatten().filter(is_copy).count();
        let allowed = if arrow["received"].is_null() { copies.max(1) } else { 1 };
        if self.arrows().iter().filter(|other| identity(other) == identity(arrow)).count() > allowed
        {
            return Some("it is drawn twice");
        }
        if arrow["received"].is_null() {
            return (number(&arrow["end"]) % 2 == 1).then_some("it ends in a row without arriving");
        }

        let receiver = self.step(&arrow["received"]);
        if receiver["node"] != *to
            || receiver["cause"]["from"] != *from
            || !self.has_sent(sender, receiver)
        {
            return Some("its step receives another message");
        }
        let end = number(&arrow["end"]);
        let is_right = match self.rows().get(end / 2).filter(|_| end % 2 == 1) {
            Some(row) => {
                row["lane"] == arrow["to"] && self.cause_of(row) == number(&arrow["received"])
            }
            None => self.is_at(&arrow["end"], &arrow["to"], number(&arrow["received"])),
        };
        (!is_right).then_some("it ends at the wrong place")
    }

    /// Whether a step has created the event that causes another one. A fault can also create it: one that the step
    /// itself starts, or the end of a partition at which the message has waited.
    fn has_sent(&self, sender: &Value, receiver: &Value) -> bool {
        let event = number(&receiver["event"]);
        let maker = self.steps.iter().rfind(|step| number(&step["next-event"]) <= event).unwrap();
        maker == sender
            || maker["node"].is_null() && number(&maker["step"]) > number(&sender["step"])
    }

    /// The step in which a row's node got its event. Only the last row can stand later, at the end of its fsync.
    fn cause_of(&self, row: &Value) -> usize {
        let received =
            self.arrows().iter().find(|arrow| number(&arrow["end"]) == 2 * self.rows().len() - 1);
        let is_synced = self.step(&row["step"])["cause"]["is"] == "synced";
        number(received.filter(|_| is_synced).map_or(&row["step"], |arrow| &arrow["received"]))
    }

    /// Whether a height in half rows is where the step with this number belongs. What a row sends can leave in a later
    /// step, but only in one that ends an fsync.
    fn is_at(&self, height: &Value, lane: &Value, step: usize) -> bool {
        let (before, after) = self.rows().split_at(number(height) / 2);
        if number(height).is_multiple_of(2) {
            let is_earlier = |row: &Value| self.cause_of(row) < step;

            // Without an arrow, the page does not say when a row at the end of its fsync got its event.
            let is_open = |row: &Value| {
                let is_synced = self.step(&row["step"])["cause"]["is"] == "synced";
                is_synced && self.cause_of(row) == number(&row["step"])
            };
            return before.iter().all(|row| is_earlier(row) || is_open(row))
                && !after.iter().any(is_earlier);
        }

        let own = number(&after[0]["step"]);
        let has_waited = self.step(&step.into())["cause"]["is"] == "synced";
        let is_moved = after.len() == 1 && self.step(&after[0]["step"])["cause"]["is"] == "synced";
        after[0]["lane"] == *lane && (own == step || has_waited && own < step || is_moved)
    }
}

fn number(value: &Value) -> usize {
    value.as_u64().unwrap_or_else(|| panic!("{value} is no number")) as usize
}
