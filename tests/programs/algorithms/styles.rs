//! The same programs in other scenarios: without an algorithm, with other work, or with other lines.

use super::{Cluster, has_claim};
use crate::{Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
        NativePython the_first_look_takes_one_execution,
        NativePython long_an_algorithm_brings_its_faults_and_names_what_is_unchecked,
        NativePython long_a_stall_fails_unless_only_the_algorithm_could_say_so,
        NativePython long_no_layout_of_the_terminals_hides_a_stall,
        NativePython long_a_lower_leader_fails_however_often_it_is_stated,
        NativePython long_a_leader_need_not_stay_while_heartbeats_get_lost,
        NativePython long_a_failure_file_and_a_shard_keep_the_verdict,
        NativePython long_a_vote_counts_without_further_keys,
        NativePython long_a_vote_after_the_commit_did_not_allow_it,
        NativePython long_a_line_that_a_kill_has_hidden_spoils_no_verdict,
        NativePython long_a_run_without_evidence_does_not_spoil_the_others,
        NativePython long_values_of_several_words_never_hide_a_conflict,
        NativePython long_typing_ends_before_the_final_test,
        NativePython long_a_node_without_a_disk_stays_down,
        NativePython long_the_matrix_says_what_a_program_survives,
        NativePython long_a_cluster_that_never_formed_does_not_hold,
    ]
}

const LOST_NODE: &str = "[{ at = '1500ms', crash = 'n3', for = 'forever' }]";
const CUT: &str = "[{ at = '1500ms', cut = 'n3 | rest', for = '3s' }]";
const TOTAL_CUT: &str = "[{ at = '1500ms', cut = 'n1 | n2 | n3', for = '4s' }]";

impl Cluster {
    /// One run has this verdict, because of this claim.
    #[track_caller]
    pub(super) fn is(&self, verdict: &str, claim: &str) {
        let state = match verdict {
            "holds" => "met",
            "broken" => "failed",
            "unknown" => "undecided",
            _ => "open",
        };
        let result = self.run("");
        assert!(
            result["verdict"] == verdict && has_claim(&result, claim, state),
            "{}",
            result["claims"]
        );
    }
}

fn the_first_look_takes_one_execution() {
    let cluster = Cluster::new("bully", "right").without("leads").without("follows");
    let said = cluster.command("run cluster.toml --seeds 1 -v");
    has(&said.out, &["NOT JUDGED", "| I am the leader"]);
    has(&said.err, &["Executions: 1 from the beginning, 0 from a copy"]);
}

fn long_an_algorithm_brings_its_faults_and_names_what_is_unchecked() {
    let cluster = Cluster::new("bully", "right").under(CUT);
    let said = cluster.command("run cluster.toml").ended(3);
    has(
        &said.out,
        &[
            "the fault model of bully does not include `cut`",
            "do not show enough to check 6 further promises of bully",
        ],
    );
    assert!(!said.out.contains("truthful-answers"), "{}", said.out);
    let verbose = cluster.command("run cluster.toml --verbose").ended(3);
    has(&verbose.out, &["the log lines cannot show bounded-wait", "truthful-answers"]);
    cluster.without("algorithm").is("broken", "leader-again");
}

fn long_a_stall_fails_unless_only_the_algorithm_could_say_so() {
    let paxos = |mistake| Cluster::new("paxos", mistake).without("algorithm");
    paxos("never-retries").under(TOTAL_CUT).is("broken", "decides-again");
    paxos("needs-all").under(LOST_NODE).is("not-judged", "decides-again");

    let driver = r#"test.drivers = """python3 -SBc "import _socket, time
_socket.socket(type=2).sendto(repr((0, 'request', 0, 0, time.time_ns())).encode(), ('127.0.0.1', 5001))" """"#;
    for (mistake, verdict) in [("right", "holds"), ("never-retries", "broken")] {
        let cut = "[{ at = '1500ms', cut = 'n1 | n2 n3', for = '4s' }]";
        paxos(mistake).without("typing").with(driver).under(cut).is(verdict, "decides-again");
    }

    // A follower of Raft may drop a request.
    let raft = Cluster::new("raft", "right").with("typing = [{ line = 'v{n}', every = '1s' }]");
    raft.under("[{ at = '3s', crash = 'n1', for = '6s' }]").is("not-judged", "decides-again");
}

/// A law over the sources of work and the roles: without one acceptor, only the right program holds.
fn long_no_layout_of_the_terminals_hides_a_stall() {
    let client = "import _socket, time\nudp = _socket.socket(type=2)\nwhile not time.sleep(1):\n \
                  udp.sendto(repr((0, 'request', 0, 0, time.time_ns())).encode(), ('127.0.0.1', 5001))";
    let learner = "from node import *\nknown = {}\ndef learn(_, kind, slot, ballot, value):\n \
                   known[slot] = say('learnt:', slot, value)\n\
                   serve(learn, lambda: send([1], 'lacks', len(known) + 1), len)";

    for [has_client, has_learners] in [[true, false], [false, true], [true, true]] {
        for mistake in ["right", "needs-all"] {
            let mut cluster = Cluster::new("paxos", mistake).under(LOST_NODE);
            cluster.room.write("client.py", client);
            cluster.room.write("learner.py", learner);

            let mut further = Vec::new();
            if has_learners {
                cluster = cluster.with("decides = 'learnt: {slot} {value}'");
                further.extend(["learner.py 4", "learner.py 5"]);
            }
            if has_client {
                cluster = cluster.without("typing");
                further.push("client.py");
            }
            let terminals = cluster.scenario["server"]["terminals"].as_array_mut().unwrap();
            terminals.extend(further.iter().map(|file| format!("python3 -SB {file}").into()));

            cluster.is(if mistake == "right" { "holds" } else { "broken" }, "decides-again");
        }
    }
}

/// A law over the styles of logs and the ends of a run: a role counts for as long as the node has it.
fn long_a_lower_leader_fails_however_often_it_is_stated() {
    let last_node_leads = "[{ at = '9s', crash = 'n1 n3', for = 'forever' }]";
    for condition in ["best != leader", "True"] {
        for faults in ["[]", last_node_leads] {
            for (mistake, verdict) in [("right", "holds"), ("lowest-wins", "broken")] {
                let cluster = Cluster::new("elect", mistake).under(faults);
                let cluster = cluster.edited("elect.py", "best != leader", condition);
                cluster.is(verdict, "no-lower-leader");
            }

            // n2 and n3 both lead from their start.
            let rivals = Cluster::new("elect", "right").under(faults);
            let rivals = rivals.edited("elect.py", "best != leader", condition);
            let choice = "else ME if ME == 2 else max(alive)";
            rivals.edited("elect.py", "else max(alive)", choice).is("broken", "one-leader");
        }
    }

    // The same mistakes in nodes that take no step between their first lines and the crash.
    for faults in ["[]", "[{ at = '7500ms', crash = 'n1 n3', for = 'forever' }]"] {
        for (choice, claim) in
            [("ME if ME == 2 else max(alive)", "one-leader"), ("2", "no-lower-leader")]
        {
            let idle = Cluster::new("elect", "right").under(faults);
            let sleep = "ticks += 1; ticks > 5 and __import__('time').sleep(999)";
            let idle = idle.edited("elect.py", "ticks += 1", sleep);
            idle.edited("elect.py", "else max(alive)", &format!("else {choice}"))
                .is("broken", claim);
        }
    }
}

fn long_a_leader_need_not_stay_while_heartbeats_get_lost() {
    let cluster = Cluster::new("raft", "timer-runs-on").without("algorithm").under("[]");
    cluster.is("broken", "leader-again");
    assert!(has_claim(&cluster.run("--set network.loss=1%"), "leader-again", "met"));
}

/// The participants wait for ever, so this run has no line with an outcome.
fn long_a_failure_file_and_a_shard_keep_the_verdict() {
    let faults = "[{ at = '500ms', cut = 'n2 n3 > n1', for = '2s' }, { at = '1100ms', crash = 'n1', for = '1s' }]";
    let once = "typing = [{ line = '1', at = '1s' }]";
    let cluster =
        Cluster::new("commit", "never-asks").without("algorithm").with(once).under(faults);

    cluster.is("broken", "all-end");
    has(&cluster.command("replay last").ended(1).out, &["all-end failed"]);
    cluster.command("fuzz cluster.toml --seeds 2 --shard 1/2").ended(1);
}

fn long_a_vote_counts_without_further_keys() {
    let commit = |mistake| {
        Cluster::new("commit", mistake)
            .without("algorithm")
            .without("participants")
            .without("refuses")
    };
    let short_cut = "[{ at = '1500ms', cut = 'n3 | rest', for = '1s' }]";
    commit("right").under(short_cut).is("holds", "commit-needs-every-yes");
    commit("ignores-no").under("[]").is("broken", "commit-needs-every-yes");
    commit("silence-is-yes").under(short_cut).is("broken", "commit-needs-every-yes");

    let crash = "[{ at = '1500ms', crash = 'n3', for = '1s' }]";
    commit("first-vote").under(crash).is("not-judged", "each participant takes part");
    assert!(!has_claim(
        &commit("first-vote").under(crash).run(""),
        "commit-needs-every-yes",
        "met"
    ));
}

fn long_a_vote_after_the_commit_did_not_allow_it() {
    let slow = "[{ at = '4500ms', pause = 'n3', for = '3s' }]";
    Cluster::new("commit", "first-vote").under(slow).is("broken", "commit-needs-every-yes");
    Cluster::new("commit", "right").under(slow).is("holds", "commit-needs-every-yes");

    // A correct node may print its vote long after it has sent it.
    let note = "        if tx not in log:\n";
    let early =
        format!("        if tx == 5: send((1,), 'yes', tx); __import__('time').sleep(0.8)\n{note}");
    let cluster = Cluster::new("commit", "right").edited("commit.py", note, &early);
    cluster.under(CUT).is("holds", "commit-needs-every-yes");
}

/// n2 stores a commit, is killed before it prints that, and prints nothing about it after its restart.
fn long_a_line_that_a_kill_has_hidden_spoils_no_verdict() {
    let kill =
        "[{ at = '500ms', on = { event = 'logs ^stored', by = 'n2' }, kill = 'n2', for = '1s' }]";
    let stores = "    save(log)\n    if state == 'committed' and ME == 2: say('stored', 'it')\n";
    Cluster::new("commit", "right")
        .edited("commit.py", "    say(state, tx)\n\n\ndef note", "    pass\n\n\ndef note")
        .edited("commit.py", "    save(log)\n", stores)
        .under(kill)
        .is("holds", "outcomes-agree");
}

/// Only n1 gets requests, so the seeds in which it stays down cannot show that the cluster recovers.
fn long_a_run_without_evidence_does_not_spoil_the_others() {
    let typing = "typing = [{ on = 'n1', line = '{n}', every = '1s' }]";
    let crash = "[{ at = '1500ms', crash = 'random', for = 'forever' }]";
    let result = Cluster::new("paxos", "right").with(typing).under(crash).run("--seeds 5");

    let mut properties = result["properties"].as_array().unwrap().iter();
    let counts = properties.find(|counts| counts["property"] == "decides-again").unwrap();
    assert!((1..5).contains(&counts["held"].as_u64().unwrap()), "{counts}");
    assert_eq!(result["verdict"], "holds", "{}", result["claims"]);
}

fn long_values_of_several_words_never_hide_a_conflict() {
    let typing = "typing = [{ line = 'noop' }, { on = 'n1 n3', line = 'set x {n}', every = '2s' }]";
    let paxos = |mistake| Cluster::new("paxos", mistake).with(typing).under(CUT);
    paxos("needs-one").is("broken", "agreement");

    let with_name = r#"say("chosen:", slot, value, "at node", ME)"#;
    let say = r#"say("chosen:", slot, value)"#;
    paxos("right").edited("paxos.py", say, with_name).is("holds", "agreement");

    let unlike_typed = r#"say("chosen:", slot, "command", value)"#;
    paxos("needs-one").edited("paxos.py", say, unlike_typed).is("not-judged", "whole values agree");
}

fn long_typing_ends_before_the_final_test() {
    let test = r#"test.finally = """python3 -SBc "import _socket, time
def count():
    udp = _socket.socket(type=2)
    udp.sendto(repr((0, 'count', 0)).encode(), ('127.0.0.1', 5001))
    return udp.recv(99)
first = count(); time.sleep(2); assert first == count()" """"#;
    let answer = "data, sender = udp.recvfrom(60000); udp.sendto(b'%d' % os.stat('state').st_size, sender) \
                  if b'count' in data else on_message(*eval(data))";
    let cluster = Cluster::new("raft", "right").edited(
        "node.py",
        "on_message(*eval(udp.recv(60000)))",
        answer,
    );
    cluster.with(test).under(CUT).is("holds", "finally");
}

fn long_a_node_without_a_disk_stays_down() {
    let restarts = "[{ at = '3s', crash = 'all', for = '1s' }]";
    let cluster = Cluster::new("raft", "forgets-log").with("disk = false");
    assert_eq!(cluster.run("--seeds 1..3 --strict")["verdict"], "holds");
    assert!(has_claim(&cluster.under(restarts).run(""), "agreement", "met"));
}

fn long_the_matrix_says_what_a_program_survives() {
    let cluster = Cluster::new("bully", "ignores-newcomers");
    let table = cluster.command("compare --matrix cluster.toml --seeds 1").ended(1).out;
    has(
        &table,
        &["no-faults survives", "restarts BROKEN", "replay cluster.toml+faults@restarts --seed 0"],
    );
    cluster.command("replay cluster.toml+faults@restarts --seed 0").ended(1);

    // Bully promises nothing under message loss, but its properties are checked there too.
    assert!(!table.contains("not judged"), "{table}");

    let untested = cluster.without("leads").without("follows");
    let result =
        untested.command("compare --matrix cluster.toml --seeds 1..2 --format json").json();
    let states = result["rows"][0]["cells"].as_array().unwrap().iter().map(|cell| &cell["state"]);
    assert_eq!(Vec::from_iter(states), ["unknown"; 7]);
}

fn long_a_cluster_that_never_formed_does_not_hold() {
    let raft = Cluster::new("raft", "right").without("algorithm").without("decides").under("[]");
    let deaf = "for node in [] if ME == 3 else set(nodes) - {3}:";
    raft.edited("node.py", "for node in nodes:", deaf)
        .is("not-judged", "the nodes reach each other");
}
