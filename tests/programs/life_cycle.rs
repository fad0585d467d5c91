//! When the services of a compose file are ready, how they restart, and what their reports say.

use crate::compose::{room, run, write};
use crate::{Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
            Native long_a_slow_service_is_awaited_and_must_be_ready_again,
            Native new_finds_the_service_of_the_users_and_known_images,
    Native the_facts_of_an_application_are_judged,
            Native long_restarts_jobs_and_start_periods_follow_docker,
            Native long_random_faults_get_their_time_after_the_start,
            Native long_a_driver_that_never_passes_stops_the_command,
            Native long_different_exits_are_listed_apart,
            Native long_a_story_shows_lost_files_and_a_report_counts_repairs,
            Native long_no_report_has_the_value_of_a_variable,
        ]
}

/// The image cannot open a port, but this has the same effect.
const LISTEN: &str =
    r#"echo '{"antithesis_setup":{"status":"complete"}}' >> $ANTITHESIS_SDK_LOCAL_OUTPUT"#;
const VIOLATE: &str = concat!(
    r#"echo '{"antithesis_assert":{"assert_type":"always","condition":false,"message":"a rule"}}'"#,
    " >> $ANTITHESIS_SDK_LOCAL_OUTPUT"
);
const KILL: &str = "faults = [{ at = '10s', kill = 'web', for = '1s' }]";
const RANDOM: &str = "nemesis = { kinds = ['kill'], every = '2s..3s', for = '1s' }";

fn long_a_slow_service_is_awaited_and_must_be_ready_again() {
    let (room, web) = (room(), ["web: { APP, expose: [80] }"]);
    let first = "server.test = { from = 'web', first = 'echo begins' }";
    for (script, ready) in [(format!("sleep 7; {LISTEN}"), "7."), (String::new(), "5.")] {
        run(&room, &web, &script, &[KILL, first]).ended(0);
        room.run(&format!("--allow compose.yaml replay s.toml --seed 0 --dump {ready}d")).ended(0);
        assert!(room.read(&format!("{ready}d/test.log")).starts_with(ready));
    }
    let late = format!("sleep 11; {LISTEN}");
    has(
        &run(&room, &["web: { APP }"], &late, &[KILL]).ended(3).out,
        &["not judged", "only after the faults"],
    );
    has(
        &run(&room, &["web: { APP, ports: [80] }"], "", &[KILL]).ended(3).out,
        &["not judged", "never opened"],
    );
    let locked = format!("test ! -e lock || sleep 99; : > lock; sleep 7; {LISTEN}");
    has(&run(&room, &web, &locked, &[KILL]).ended(1).out, &["web did not become ready again"]);
}

fn new_finds_the_service_of_the_users_and_known_images() {
    let room = room();
    let services = [
        "admin: { image: adminer, ports: ['81:8080'] }",
        "git: { image: forge, ports: ['222:22', '80:3000'] }",
        "db: { image: 'library/postgres:17', ports: ['5432:5432'] }",
    ];
    write(&room, &services, "");
    room.run("new --from compose.yaml").ended(0);
    has(&room.read("compose.toml"), &["http://git:3000/", "[server.groups.db] repair = \"rm "]);
    has(&room.run("run compose.toml").ended(2).err, &["server.groups.db.repair"]);
}

fn long_restarts_jobs_and_start_periods_follow_docker() {
    let room = room();
    let fails_thrice = "if rm a || rm b || rm c; then sleep 2.5; exit 1; fi";
    run(&room, &["web: { APP, restart: 'on-failure:3' }"], fails_thrice, &[]).ended(0);
    for limit in [
        "restart: 'on-failure:2'",
        "deploy: { restart_policy: { condition: on-failure, max_attempts: 2 } }",
    ] {
        let said = run(&room, &[&format!("web: {{ APP, {limit} }}")], fails_thrice, &[]);
        has(&said.ended(1).out, &["web stays down", "at 7.8"]);
    }
    let daemon = format!("sleep 1.5; {LISTEN}; exit 0");
    has(
        &run(&room, &["web: { APP, restart: always }"], &daemon, &[]).ended(1).out,
        &["foreground"],
    );
    let checked = "web: { APP, restart: always, healthcheck: { test: test -e up } }";
    run(&room, &[checked], "rm -f up; sleep 5; : > up; sleep 16; exit 0", &[]).ended(0);
    // A job that a fault interrupts stays a job, and a worker that gives up does not become one.
    run(&room, &["web: { APP }"], "sleep 10.5; exit 0", &[KILL]).ended(0);
    has(
        &run(&room, &["web: { APP }"], "rm a || exit 0", &[KILL]).ended(1).out,
        &["If it is a job"],
    );
    for (required, code) in [(false, 0), (true, 1)] {
        let need = format!("condition: service_completed_successfully, required: {required}");
        let web = format!("web: {{ APP, depends_on: {{ job: {{ {need} }} }} }}");
        run(&room, &["job: { APP, command: [-c, exit 1] }", &web], "", &[]).ended(code);
    }
    for (period, code) in [(9, 0), (3, 3)] {
        let web = format!("web: {{ APP, healthcheck: {{ test: ./ok, start_period: {period}s }} }}");
        run(&room, &[&web], "sleep 6; cp /bin/id ok", &[]).ended(code);
    }
}

fn long_random_faults_get_their_time_after_the_start() {
    let (room, web) = (room(), ["web: { APP, healthcheck: { test: test -e up } }"]);
    let script = "test ! -e up || exit 5; sleep 20; : > up";
    has(&run(&room, &web, script, &[RANDOM]).ended(1).out, &["exited with code 5"]);
    has(&room.run("--allow compose.yaml replay last").ended(1).out, &["exited with code 5"]);
    room.run("--allow compose.yaml shrink last --nearby 1").ended(0);
    let faults = "faults = [{ at = '5s', kill = 'web', for = '2s' }, { at = '6s', cut = 'web | test', for = '2s' }]";
    let test = "server.test = { from = 'web', drivers = '. /own/checked', pause = '1s' }";
    let said = run(&room, &["web: { APP }"], "", &[faults, test]);
    has(
        &said.ended(3).out,
        &[
            "no run tested fault 2 (cut)",
            "injected 2 faults",
            "At least one was active for 3s",
            "a load generator succeeded 7 times",
        ],
    );
}

fn long_a_driver_that_never_passes_stops_the_command() {
    let room = room();
    let web = ["web: { APP, environment: [ANTITHESIS_SDK_LOCAL_OUTPUT=/own-path] }"];
    let test = |keys: &str| format!("server.test = {{ from = 'web', {keys} }}");
    for keys in ["drivers = ['true', 'exit 7'], allowed-codes = [7]", "drivers = 'sleep 999'"] {
        run(&room, &web, "", &[RANDOM, &test(keys)]).ended(3);
        for command in ["run", "fuzz"] {
            let said = room.run(&format!("--allow compose.yaml {command} s.toml --seeds 9"));
            has(&said.ended(3).out, &["never passes, even in a run without faults", "in seed 0."]);
        }
    }
    let fails_once = test("drivers = 'if rm a; then exit 1; fi'");
    has(&run(&room, &web, "", &[&fails_once]).ended(1).out, &["\"drivers\" failed"]);
    has(&run(&room, &web, VIOLATE, &[&test("drivers = 'false'")]).ended(1).out, &["a rule"]);
}

fn long_different_exits_are_listed_apart() {
    let room = room();
    let script = "case $(cat /proc/sys/kernel/random/uuid) in [0-7]*) echo no key;; *) echo no order;; esac; exit 1";
    let test = format!("server.test = {{ from = 'web', finally = '{script}' }}");
    run(&room, &["web: { APP }"], "", &[&test]).ended(1);
    let said = room.run("--allow compose.yaml run s.toml --seeds 12").ended(1);
    has(&said.out, &["`no key`", "`no order`", "failed in this way"]);
}

fn long_a_story_shows_lost_files_and_a_report_counts_repairs() {
    let (room, crash) = (room(), KILL.replace("kill", "crash"));
    let script = "set +x; if rm a; then sleep 9; for n in 1 2 3 4 5 6 7; do echo x > part.$n; done
                  elif [ ! -s part.6 ]; then echo error in part.6; exit 1; fi";
    let said = run(&room, &["web: { APP }"], script, &[&crash]).ended(1);
    has(&said.out, &["web has lost", "error in part.6"]);
    let repair = "server.groups.web.repair = 'echo x > part.6'";
    has(
        &run(&room, &["web: { APP }"], script, &[&crash, repair]).ended(0).out,
        &["`repair` succeeded 1 time."],
    );
}

fn long_no_report_has_the_value_of_a_variable() {
    let room = room();
    room.write(".env", "WORD=made-up-word");
    let web = "web: { APP, command: '/own/main.sh $WORD', healthcheck: { test: [CMD, sh, ./check, '${WORD}'] } }";
    let said = run(&room, &[web], ": > check; rm a || echo false > check", &[KILL]).ended(1);
    let refusal = room.run("run s.toml").ended(2).err;
    has(&said.out, &["sh ./check ${WORD}"]);
    has(&refusal, &["/own/main.sh $WORD"]);
    let one_word = web.replace("sh, ./check, '", "'check ");
    has(&run(&room, &[&one_word], "", &[]).ended(3).out, &["no program \"check ${WORD}\""]);
    let stored =
        room.files("failures").into_iter().map(|name| room.read(&format!("failures/{name}")));
    assert!(stored.chain([said.out, refusal]).all(|text| !text.contains("made-up-word")));
}

fn the_facts_of_an_application_are_judged() {
    let (room, web) = (room(), ["web: { APP, scale: 2 }"]);
    let decides = r#"echo '{"splitbrain":"decides","slot":1,"value":"'$HOSTNAME'"}'"#;
    has(&run(&room, &web, decides, &[]).ended(1).out, &["agreement failed"]);
    let leads = "server.leads = '^I lead {epoch}'";
    has(
        &run(&room, &web, "echo I lead 1", &[leads]).ended(0).out,
        &["normal if they lead different shards"],
    );
    let said = run(&room, &web, "echo I lead 1", &[leads, "server.shard = 'all'"]);
    has(&said.ended(1).out, &["single-leader failed"]);
}
