//! Sagas whose steps a scenario lists.

use crate::sandbox::Room;

const STYLES: [&str; 2] = ["orchestrated", "choreographed"];

/// `keys` are added to the second step.
fn trip(style: &str, keys: &str, rest: &str) -> Room {
    let room = Room::new();
    room.write("s.toml", format!(
        "title = 'a'\nprotocol = 'own-saga'\nnodes = 5\nduration = '5s'\n{rest}\n\
         [own-saga]\nstyle = '{style}'\nsteps = [\n{{ name = 'book hotel', duration = '20ms..80ms' }},\n\
         {{ name = 'charge card'{keys} }},\n{{ name = 'book flight', refusal = '30%', kind = 'pivot' }},\n\
         {{ name = 'send mail' }},\n]"));
    room
}

#[test]
fn a_sound_design_holds_in_both_styles() {
    for style in STYLES {
        trip(style, "", "nemesis.swarm = true").run("fuzz s.toml --seeds 80 --strict").ended(0);
    }
}

#[test]
fn a_written_refusal_undoes_the_earlier_steps() {
    let rest =
        "seeds = 1\nnetwork.delay = '5ms'\noperations = [{ at = '1s', do = 'refuse book flight' }]";
    insta::assert_snapshot!(
        STYLES.map(|style| trip(style, "", rest).run("run s.toml").ended(0).out).concat()
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_each_weakness_is_found_and_reduced_to_one_saga() {
    let weaknesses = [
        "idempotent = false",
        "compensation = 'not-idempotent'",
        "compensation = 'missing'",
        "retries = 2",
        "accepts-late = true",
    ];
    let all = STYLES.into_iter().flat_map(|style| weaknesses.map(|one| (style, one)));
    for (style, weakness) in support::one_in(3, all.chain([(STYLES[1], "outbox = false")])) {
        let room = trip(style, &format!(", {weakness}"), "nemesis.swarm = true");
        let found = room.run("fuzz s.toml --no-shrink").ended(1).out;
        assert!(found.contains("charge card"), "{found}");
        room.run("shrink last -o small.toml").ended(0);
        let small = room.read("small.toml");
        assert_eq!(small.matches(" do = ").count(), 1, "{small}");
    }
}

#[test]
fn each_compensatable_step_is_undone_if_its_reply_is_late() {
    for (index, compensation, code) in
        (0..3).flat_map(|it| [(it, "idempotent", 0), (it, "missing", 1)])
    {
        let mut steps = ["a", "b", "c"].map(|name| format!("name = '{name}'"));
        steps[index] += &format!(", compensation = '{compensation}'");
        let (room, steps, node) = (Room::new(), steps.join(" }, { "), index + 2);
        room.write(
            "s.toml",
            format!(
                "title = 'a'\nprotocol = 'own-saga'\nnodes = 4\nduration = '3s'\nseeds = 1\n\
             operations = [{{ at = '100ms', do = 'start' }}]\nown-saga.steps = [{{ {steps} }}]\n\
             faults = [{{ at = '0s', cut = 'n{node} > n1', for = '2s' }}]"
            ),
        );
        room.run("run s.toml").ended(code);
    }
}

#[test]
fn mistakes_name_their_place_and_the_cure() {
    let all = [
        (", kind = 'pivot'", ""),
        (", kind = 'retriable', refusal = '1%'", ""),
        (", idempotant = false", ""),
        ("", "operations = [{ at = '1s', do = 'refuse book car' }]"),
    ];
    insta::assert_snapshot!(
        all.map(|(keys, rest)| trip(STYLES[0], keys, rest).run("run s.toml").refused().err)
            .concat()
    );
}

fn digest(room: &Room, options: &str) -> String {
    let summary =
        &room.run(&format!("run s.toml --format json {options}")).ended(0).json_lines()[0];
    summary["digest"].as_str().expect("a digest").to_owned()
}

#[test]
fn a_service_means_its_node_in_each_style_and_size() {
    let faults = "seeds = 2\nnemesis = { swarm = true, spare = 'X' }\nfaults = [\n\
        { at = '1s', crash = 'X', for = '1s' }, { at = '3s', cut = 'X | rest', for = '1s' },\n\
        { on = { event = 'syncs', by = 'X' }, pause = 'X', for = '100ms' }]";
    for (options, node) in
        [("", "n4"), ("--set own-saga.style=choreographed", "n3"), ("--set nodes=3", "n2")]
    {
        let [named, numbered, other] = ["book-flight", node, "n1"]
            .map(|target| digest(&trip(STYLES[0], "", &faults.replace('X', target)), options));
        assert_eq!(named, numbered, "{options}");
        assert_ne!(named, other, "{options}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_failure_at_a_service_replays_and_shrinks_in_each_variant() {
    let rest = "seeds = 1\noperations = [{ at = '100ms', do = 'start' }]\n\
        faults = [{ at = '0s', cut = 'payments > rest', for = '1s' }]\n\
        variants.a.own-saga.style = 'orchestrated'\nvariants.b.own-saga.style = 'choreographed'";
    for variant in ["a", "b"] {
        let room = trip(STYLES[0], ", service = 'payments', idempotent = false", rest);
        room.run(&format!("run s.toml@{variant}")).ended(1);
        room.run("replay last").ended(1);
        room.run("shrink last --runs 30 -o small.toml").ended(0);
        room.run("replay small.toml").ended(1);
    }
}

#[test]
fn an_unknown_target_lists_the_services() {
    let room = trip(STYLES[0], "", "faults = [{ at = '1s', crash = 'book-fligt' }]");
    let error = room.run("run s.toml").refused().err;
    assert!(error.contains("book-hotel, charge-card, book-flight and send-mail"), "{error}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_step_that_only_reads_is_not_compensated() {
    let reads = ", compensation = 'not-needed'";
    for style in STYLES {
        let room = trip(style, reads, "nemesis.swarm = true");
        room.run("fuzz s.toml --seeds 80 --strict").ended(0);

        let room = trip(
            style,
            reads,
            "seeds = 1\noperations = [{ at = '1s', do = 'refuse book flight' }]",
        );
        let report = room.run("run s.toml").ended(0).out;
        assert!(
            report.contains("compensates step 1") && !report.contains("compensates step 2"),
            "{report}"
        );

        // It excuses no other step.
        room.write(
            "s.toml",
            room.read("s.toml").replace("80ms'", "80ms', compensation = 'missing'"),
        );
        room.run("run s.toml").ended(1);
    }
}

#[test]
fn a_saga_that_can_never_complete_does_not_hold() {
    for (style, limit) in STYLES.into_iter().zip(["step-timeout", "watchdog"]) {
        let room = trip(style, ", duration = '3s'", "seeds = 2");
        let report = room.run("run s.toml").ended(3).out;
        assert!(report.contains("never finishes in time") && report.contains(limit), "{report}");
        room.run(&format!("run s.toml --strict --set own-saga.{limit}=4s")).ended(0);

        trip(style, ", duration = '10ms..3s'", "seeds = 2").run("run s.toml --strict").ended(0);
    }
}

#[test]
fn the_help_for_a_wrong_value_lists_no_keys() {
    let error = trip(STYLES[0], ", compensation = 'zzz'", "").run("run s.toml").refused().err;
    assert!(error.trim_end().ends_with("missing, not-needed"), "{error}");
}
