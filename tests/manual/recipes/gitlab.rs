//! Runs a pipeline of GitLab. Jobs, caches and artifacts need a success before them, unless they say `when: always`.

use super::{Build, copy};
use yaml_rust2::{Yaml, YamlLoader};

pub fn run(build: &mut Build<'_>, recipe: &str) -> bool {
    let pipeline = YamlLoader::load_from_str(recipe).expect("YAML").remove(0);
    let happens = |part: &Yaml, passed: bool| passed || part["when"].as_str() == Some("always");
    let mut all_passed = true;
    for job in pipeline.as_hash().expect("jobs").values() {
        if !happens(job, all_passed) {
            continue;
        }
        let (cache, artifacts) = (&job["cache"], &job["artifacts"]);
        let total = job["parallel"].as_i64().unwrap_or(1);
        for index in 1..=total {
            let mut shell = build.checkout();
            let variables = [
                ("CI_PIPELINE_IID", build.number.into()),
                ("CI_NODE_INDEX", index),
                ("CI_NODE_TOTAL", total),
            ];
            shell.env.extend(variables.map(|(name, value)| (name.into(), value.to_string())));
            let key =
                shell.expect(0, &format!("printf {}", cache["key"].as_str().unwrap_or("default")));
            copy(build.server, &key, "*", &shell, ".");
            if !job["needs"].is_badvalue() {
                copy(&build.kept, ".", "*", &shell, ".");
            }
            let passed = texts(&job["script"]).iter().all(|line| build.step(&shell, line));
            if happens(cache, passed) {
                copy(&shell, ".", &texts(&cache["paths"]).join(" "), build.server, &key);
            }
            if happens(artifacts, passed) {
                copy(&shell, ".", &texts(&artifacts["paths"]).join(" "), &build.kept, ".");
            }
            copy(
                &shell,
                ".",
                artifacts["reports"]["junit"].as_str().unwrap_or(""),
                &build.kept,
                ".",
            );
            all_passed &= passed;
        }
    }
    all_passed
}

fn texts(list: &Yaml) -> Vec<&str> {
    list.as_vec().into_iter().flatten().filter_map(Yaml::as_str).collect()
}
