//! Names of earlier versions still compile, and mean the same.

#![allow(deprecated)]

use protocols::Entry;
use scenarios::format::{
    FaultKinds, Kinds, Measure, Options, ProtocolWords, Section, Unit, Vocabulary, read,
};
use scenarios::library::named;
use scenarios::plan;
use scenarios::run::Runner;
use scenarios::words::Words;
use sim_core::measure::MEASURES;

#[test]
fn a_catalogue_can_be_used_under_its_earlier_names() {
    let catalogue = protocols::all();
    let words: Words = Words::of(catalogue);
    let measures: Vec<Measure> = words.measures();
    let times = measures.iter().filter(|measure| measure.unit == Unit::Time).count();
    assert_eq!(times, MEASURES.iter().filter(|measure| measure.unit == Unit::Time).count());
    assert_eq!(words.protocols().len(), catalogue.iter().count());
    assert!(words.topologies().contains(&"three-continents") && words.protocol("none").is_none());

    let dynamic: &dyn Vocabulary = &words;
    let soak = named("raft/soak").expect("it is shipped");
    assert!(read(soak.text.as_bytes(), soak.name, dynamic).is_ok());
    let scenario = read(soak.text.as_bytes(), soak.name, &words).expect("it is sound");
    let subject = &scenario.subjects[0];
    let options: &Options = &subject.options;
    let raft: &dyn ProtocolWords = words.protocol(&subject.protocol).expect("it was read");
    let entry: &dyn Entry = catalogue.get("raft").expect("it is shipped");
    assert_eq!(raft.nodes(), entry.sizes());
    assert_eq!(raft.tick(options), entry.shortest_timer(options));
    assert_eq!(raft.drift(options), entry.drift_bound(options));
    let section: Section = raft.write_options(options);
    assert_eq!(section, entry.write_options(options));

    let runner = Runner::new(catalogue, soak.name, &scenario, subject, &[]).expect("it runs");
    let nodes = plan::nodes(&scenario.nodes, runner.words().expect("it has"), options, 3);
    assert_eq!(nodes, runner.case(3).nodes);
}

#[test]
fn the_faults_of_a_nemesis_have_two_names() {
    use scenarios::format::Kinds::Promised;
    let kinds: Kinds = Promised;
    assert_eq!(kinds, FaultKinds::Promised);
}
