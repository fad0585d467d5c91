//! All commands say the same about the same seeds. Only a process has an exit code, so this law starts the program.

use super::{demand, for_all, generate, read};
use crate::sandbox::Room;
use base64::Engine as _;
use serde_json::Value;
use std::io::Read;

#[test]
fn sized_all_commands_agree() {
    for_all(8, 4, |rng| {
        let made = &generate::expecting(rng);
        let Some(scenario) = read(made) else { return Ok(false) };
        let room = Room::new();
        room.write("s.toml", generate::toml(made));
        let result = |words: &str| {
            let said = room.run(&format!("{words} --format json --junit j.xml"));
            let is_red =
                ["<failure ", "<error "].iter().any(|tag| room.read("j.xml").contains(tag));
            demand(
                is_red == (said.code != Some(0)),
                &format!("JUnit agrees with `{words}`"),
                made,
            )?;
            let verdicts = Vec::from_iter(said.json_lines().iter().map(|it| it["verdict"].clone()));
            Ok::<_, String>((said.code, verdicts))
        };
        let run = result("run s.toml --report r.html")?;
        demand(result("fuzz s.toml --no-shrink")? == run, "fuzz = run", made)?;
        for share in [1, 2] {
            room.run(&format!("fuzz s.toml --no-shrink --shard {share}/2 --json {share}.json"));
        }
        demand(result("merge 2.json 1.json --no-shrink")? == run, "merge = run", made)?;
        if !scenario.variants.is_empty() {
            // The extra runs of `compare` can find a planted bug that the scenario's own runs miss.
            let code = result("compare s.toml")?.0;
            let has_bug = scenario.subjects.iter().any(|it| made[&*it.protocol]["bugs"].is_array());
            let agrees = code == run.0 || has_bug && code == Some(1);
            return demand(agrees, "compare = run", made).map(|()| true);
        }
        demand(page(&room.read("r.html"))["head"]["verdict"] == run.1[0], "the page = run", made)?;
        let seed = format!("s.toml --seed {}", scenario.own_seeds().start);
        demand(
            result(&format!("replay {seed}"))? == result(&format!("run {seed}"))?,
            "replay = run",
            made,
        )?;
        for file in room.files("failures").iter().filter(|file| file.ends_with(".json")).take(1) {
            let code = result(&format!("replay failures/{file}"))?.0;
            demand(matches!(code, Some(1 | 3)), "a saved failure fails again", made)?;
        }
        Ok(true)
    });
}

/// The data inside the page of a run.
fn page(html: &str) -> Value {
    let packed =
        html.split("id=\"run\">").nth(1).and_then(|rest| rest.split('<').next()).expect("data");
    let packed = base64::engine::general_purpose::STANDARD.decode(packed.trim()).expect("base64");
    let mut text = String::new();
    flate2::read::DeflateDecoder::new(&packed[..]).read_to_string(&mut text).expect("text");
    serde_json::from_str(&text).expect("JSON")
}
