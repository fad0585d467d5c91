//! What `splitbrain-slurm` asks of `sbatch` and `squeue`, with stand-ins for both. `.ci/slurm` uses a real Slurm.

use crate::shell::{Shell, lacks};
use crate::{root, trial};
use libtest_mimic::Trial;

/// The job runs when a `squeue` that can see it has listed it once. Its partition is hidden, and the local cluster has
/// an endless job with the number of a job on the other one.
const SLURM: &str = r#"
sbatch() {
    echo "$*" >> submitted
    if [[ $* == *--clusters=other* ]]; then echo '7;other'; else echo 8; fi | tee waiting
}
squeue() {
    local job=8
    if [[ $* == *--clusters=other* ]]; then job=7; echo 'CLUSTER: other'; else echo '7 1 None'; fi
    [[ $* == *--all* ]] && grep -qs "^$job" waiting || return 0
    rm waiting
    for share in 1 2; do
        echo "$job $share Priority"
        SLURM_ARRAY_TASK_ID=$share bash night/job
    done
}
sleep() { mkdir slept; }
export -f sbatch squeue sleep
"#;

pub fn all() -> Vec<Trial> {
    let cases = [
        ("--time=10", "--array=1,2"),
        ("--clusters=other", "--array=1,2"),
        ("--array=1-2%1", "--array=1,2%1"),
        ("--array=%1", "--array=1,2%1"),
        ("-a5-9", "--array=1,2"),
    ];
    let trials = cases.map(|(option, array)| {
        trial(format!("slurm::{option}"), move || submits_once(option, array))
    });
    trials.map(|trial| trial.with_ignored_flag(lacks(&[]))).into()
}

fn submits_once(option: &str, array: &str) {
    let shell = Shell::new();
    let script = format!("{SLURM}'{}'", root().join("scripts/splitbrain-slurm").display());
    let start = format!(
        "{script} start night 2 {option} -- raft/minority-leader --seeds 2 --report r.html"
    );
    let printed = shell.expect(0, &start);
    assert!(printed.contains("all 2 runs"), "{printed}");
    assert_eq!(printed.contains("is ignored"), option == "-a5-9", "{printed}");
    shell.expect(0, "test -s r.html && ! grep r.html night/job");
    shell.expect(0, &format!("{script} resume night"));
    shell.expect(2, &format!("rm night/campaign\n{start}"));
    let submitted = shell.expect(0, "cat submitted");
    let arrays = submitted.split(' ').filter(|word| word.trim_start_matches('-').starts_with('a'));
    assert_eq!(Vec::from_iter(arrays), [array]);
}
