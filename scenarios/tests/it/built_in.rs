//! The built-in scenarios, read with the real catalogue of protocols.

use scenarios::format::read;
use scenarios::library::LIBRARY;
use scenarios::plan;

#[test]
fn every_shipped_scenario_is_read_and_planned() {
    let words = crate::all();
    assert!(!LIBRARY.is_empty());
    for built_in in LIBRARY {
        let scenario = read(built_in.text.as_bytes(), built_in.name, &words)
            .unwrap_or_else(|problems| panic!("{problems}"));
        for subject in &scenario.subjects {
            let protocol = words.get(&subject.protocol).expect("it was read");
            let nodes = plan::nodes(&scenario.nodes, protocol, &subject.options, 1);
            assert!(protocol.info().sizes.contains(&nodes), "{}: {nodes} nodes", built_in.name);
            let drawn = plan::draw(&scenario, protocol, &subject.options, 1, nodes);
            let asks = !scenario.faults.is_empty() || scenario.nemesis.is_some();
            assert_eq!(!drawn.faults.is_empty(), asks, "{}", built_in.name);
        }
    }
}
