//! The library: threads record their operations. The first test is the example of `docs/guides/checking.md`.

use splitbrain::Recorder;
use std::collections::BTreeMap;
use std::sync::Mutex;

#[test]
fn the_database_is_linearizable() {
    let database = Mutex::new(BTreeMap::new()); // connect to your database instead
    let recorder = Recorder::new();
    std::thread::scope(|threads| {
        for thread in 0..4 {
            let (database, mut client) = (&database, recorder.client());
            threads.spawn(move || {
                for round in 0..500 {
                    let (key, value) = (round % 3, round * 4 + thread);
                    let call = client.write(key, value);
                    database.lock().unwrap().insert(key, value);
                    call.ok();

                    let call = client.read(key);
                    let found = database.lock().unwrap().get(&key).copied();
                    call.returned(found);
                }
            });
        }
    });
    splitbrain::check(&recorder.history().unwrap()).assert_holds();
}

#[test]
#[should_panic(expected = "the read (line 4) returned the old value")]
fn a_stale_read_fails_the_test() {
    let recorder = Recorder::new();
    let mut client = recorder.client();
    client.write("x", "a").ok();
    client.cas("x", "c", "d").mismatch();
    client.write("x", "b").ok();
    recorder.client().read("x").returned("a");
    splitbrain::check(&recorder.history().unwrap()).assert_holds();
}

#[test]
fn a_dropped_call_may_take_effect_and_a_failed_one_may_not() {
    let recorder = Recorder::new();
    let mut client = recorder.client();
    drop(client.call("enqueue", (), 1));
    client.call("enqueue", (), 2).failed();
    client.call("dequeue", (), ()).returned(1);
    splitbrain::check(&recorder.history().unwrap()).assert_holds();
    client.call("dequeue", (), ()).returned(2);
    let checked = splitbrain::check(&recorder.history().unwrap()).run().unwrap();
    assert_eq!(checked.anomalies, ["unexpected-element"]);
}
