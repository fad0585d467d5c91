//! Tests your own protocol inside `cargo test`: it runs many seeds, and panics with the counterexample of the first
//! failure.
//!
//! ```no_run
//! # use splitbrain_lib as splitbrain;
//! use splitbrain::{prelude::*, protocols::raft::Raft};
//!
//! // #[test] fn raft_survives() {
//! fuzz::<Raft<Kv>>().nodes(3..=5).nemesis(Nemesis::swarm()).seeds(0..1_000).strict().check();
//! // }
//! ```
//!
//! [`check`](Fuzz::check) first runs the regression scenarios in `regressions/TEST/`, and those of its protocol in
//! `regressions/`, and then the seeds. It writes failures to `failures/TEST/` and shrinks the first one to a small
//! scenario. Unless `CI` is set, this scenario becomes a new regression, for you to commit. The panic names the HTML
//! report of the failure, and ends with a command that replays it: `SPLITBRAIN_REPLAY=… cargo test TEST -- --exact`.
//! `SPLITBRAIN_SEEDS`, `SPLITBRAIN_MAX_TIME` and `SPLITBRAIN_CORPUS` replace those settings of the test.
//!
//! If a regression passes, reruns with perturbed timing must pass too; `SPLITBRAIN_NEARBY` sets their number. With
//! `SPLITBRAIN_STEP=N`, a replay prints the nodes before step N, and calls `splitbrain_breakpoint` there.

#![allow(clippy::disallowed_methods)] // the environment says what a test replays

use super::campaign::Campaign;
use super::known::Known;
use super::places::Places;
use super::report::Reporter;
use protocols::catalogue::Erased;
use protocols::{Catalogue, DynProtocol, Options, Protocol};
use runner::campaign::Search;
use scenarios::format::{self, Count, LineLasts, Nemesis, Scenario, other_name};
use scenarios::nemesis::{ClusterInfo, default_duration};
use scenarios::{default_swarm, plan};
use sim_core::foreign::is_foreign;
use sim_core::settings::NetworkSettings;
use sim_core::{Client, Process, Service, Span, SpanRange};
use std::ops::{Range, RangeInclusive};
use std::path::{Path, PathBuf};

pub(super) type Load<P> = <<<P as Process>::Service as Service>::Client as Client>::Load;

/// A search for failures, with its settings. [`fuzz`] creates it.
#[must_use = "call `check` to start the search"]
pub struct Fuzz<P: Protocol> {
    pub(super) catalogue: Catalogue,
    pub(super) scenario: Scenario,
    /// Whether the user has set the duration.
    has_duration: bool,
    /// Whether the user has set the number of nodes.
    has_nodes: bool,
    /// Whether the values that the seeds draw are those of the default search.
    has_default_swarm: bool,
    faults: Vec<String>,
    pub(super) bugs: Vec<String>,
    campaign: Campaign,
    regressions: Option<PathBuf>,
    of: std::marker::PhantomData<fn() -> P>,
}

/// Prepares a search for failures of a protocol. By default, it runs the first 200 seeds of the swarm that the command
/// `fuzz` searches for a protocol of your own: 3 to 7 nodes on various networks, for twelve seconds, under all kinds of
/// fault that the protocol promises to tolerate. If the protocol may take more than ten seconds to recover, the runs
/// are proportionally longer.
///
/// A test that chooses its own faults gets the same cluster in each seed: three nodes, or as many as one Byzantine node
/// needs, with three clients on the default network.
///
/// # Panics
///
/// If the protocol cannot run with these settings.
pub fn fuzz<P: Protocol>() -> Fuzz<P>
where
    P::Config: Send + Sync,
    Load<P>: Send + Sync,
{
    let name = std::any::type_name::<P>();
    // An adapter has the name of the code that it runs.
    let inner = name.split_once('<').filter(|_| is_foreign::<P>());
    let name = other_name::name_of_type(inner.map_or(name, |(_, inner)| inner));

    // A catalogue lives as long as the program, and a test creates only one or two.
    let name: &'static str = Box::leak(name.into_boxed_str());
    let protocol: &'static dyn DynProtocol = Box::leak(Box::new(Erased::<P>::new(name)));

    Fuzz {
        catalogue: only(protocol),
        scenario: first_scenario(only(protocol)),
        has_duration: false,
        has_nodes: false,
        has_default_swarm: true,
        faults: Vec::new(),
        bugs: Vec::new(),
        campaign: Campaign::default(),
        regressions: None,
        of: std::marker::PhantomData,
    }
}

impl<P: Protocol> Fuzz<P>
where
    P::Config: Send + Sync,
{
    /// Sets the number of nodes, which is chosen at random from this range for each seed.
    pub fn nodes(mut self, nodes: RangeInclusive<u32>) -> Self {
        self.scenario.nodes = Count::Any(nodes.collect());
        self.has_nodes = true;
        self
    }
    /// Sets the options of the protocol.
    pub fn config(mut self, config: P::Config) -> Self {
        self.scenario.subjects[0].options = protocols::Options::new(config);
        self
    }
    /// Sets the options of the protocol as in its section of a scenario file, without the heading. To use `like`, or an
    /// option that a catalogue adds to the protocol, call [`listed_in`](Self::listed_in) first.
    ///
    /// ```no_run
    /// # use splitbrain_lib as splitbrain;
    /// use splitbrain::{prelude::*, protocols::raft::Raft};
    ///
    /// fuzz::<Raft<Kv>>().options("heartbeat = '20ms'").check();
    /// ```
    ///
    /// # Panics
    ///
    /// If the text has errors, or an earlier call has set options. The message shows errors as for a file.
    #[track_caller]
    pub fn options(mut self, toml: &str) -> Self {
        self.refuse_earlier_options("options");
        self.scenario.subjects[0].options = read_options(self.catalogue.0[0], toml);
        self
    }
    /// A test that has silently lost its options, such as a planted bug, would pass for the wrong reason.
    #[track_caller]
    fn refuse_earlier_options(&self, method: &str) {
        let earlier =
            self.catalogue.0[0].format().write_options(&self.scenario.subjects[0].options);
        if let Some(key) = earlier.keys().next() {
            panic!(
                "`{method}` would replace the option `{key}` of an earlier call; set all options in one place"
            );
        }
    }
    /// Runs the protocol that a catalogue, such as [`all()`](crate::all), has under this name. It then has the same
    /// defaults and values of `like` as on the command line. This resets the scenario, so call it first.
    ///
    /// # Panics
    ///
    /// If the catalogue has no such protocol, or one with another type of options.
    #[track_caller]
    pub fn listed_in(mut self, catalogue: Catalogue, name: &str) -> Self {
        let protocol = catalogue.get(name).filter(|protocol| {
            protocol.format().default_options().downcast::<P::Config>().is_some()
        });
        let Some(protocol) = protocol else {
            panic!("the catalogue does not list {} as `{name}`", std::any::type_name::<P>());
        };
        (self.catalogue, self.scenario) = (only(protocol), first_scenario(only(protocol)));
        (self.has_nodes, self.has_default_swarm) = (false, true);
        self
    }
    /// Replaces all settings and the seeds with those of a complete scenario file. Use it for the sections that have no
    /// method here, such as `[clocks]`, `[[faults]]` and `[swarm]`. Later calls change this scenario.
    ///
    /// In the file, the protocol can have any name. The search checks `[expect]` as the command `fuzz` does.
    ///
    /// # Panics
    ///
    /// If the text has errors or variants, or if an earlier call has set options.
    #[track_caller]
    pub fn scenario(mut self, toml: &str) -> Self {
        self.refuse_earlier_options("scenario");
        let own = self.catalogue.0[0].name();
        let written = other_name::protocol_in(toml).unwrap_or(own.to_owned());
        let toml = other_name::renamed(toml, &written, own);
        self.scenario = match format::read(toml.as_bytes(), "scenario", &self.catalogue) {
            Ok(scenario) if scenario.variants.is_empty() => scenario,
            Ok(_) => panic!("a search runs one scenario; remove [variants] and [sweep]"),
            Err(problems) => panic!("\n{problems}"),
        };
        (self.has_duration, self.has_nodes, self.has_default_swarm) = (true, true, false);
        self.campaign.seeds = None;
        self.campaign.seeds_of_file = Some(self.scenario.own_seeds());
        self
    }
    /// Sets the number of clients, and their think time: the wait between a response and the next request.
    pub fn clients(mut self, count: u32, think: SpanRange) -> Self {
        self.stop_drawing("clients");
        self.scenario.clients.count = count;
        self.scenario.clients.think = think;
        self
    }
    /// Sets the workload by its name, such as `register` for only reads and writes.
    pub fn load(mut self, name: &str) -> Self {
        self.stop_drawing("clients");
        self.scenario.clients.load = Some(name.to_owned());
        self.scenario.subjects[0].load = None;
        self
    }
    /// Sets how long a client waits for a response.
    pub fn timeout(mut self, timeout: Span) -> Self {
        let clients = &mut self.scenario.clients;
        (clients.timeout, clients.patience) = (timeout, clients.patience.max(timeout * 2));
        self
    }
    /// Sets the network's behaviour, such as its delays and message loss.
    pub fn network(mut self, network: NetworkSettings) -> Self {
        self.stop_drawing("network");
        self.scenario.network = network;
        self
    }
    /// Sets for how much virtual time faults occur. After that, all faults heal.
    pub fn duration(mut self, duration: Span) -> Self {
        (self.scenario.duration, self.has_duration) = (duration, true);
        self
    }
    /// Sets the kinds of random faults, and how often they occur.
    pub fn nemesis(mut self, nemesis: Nemesis) -> Self {
        self.fix_cluster();
        self.scenario.nemesis = Some(nemesis);
        self
    }
    /// Adds faults at exact times, each with the keys of a scenario file. The random faults stay, unless you call
    /// [`without_nemesis`](Self::without_nemesis). The search panics if one of these has no effect in any run.
    ///
    /// ```no_run
    /// # use splitbrain_lib::{prelude::*, protocols::raft::Raft};
    /// fuzz::<Raft<Kv>>().faults(&["at = '1s', hold = 'n1 > n2', for = '2s'", "at = '2s', crash = 'n1'"]).check();
    /// ```
    pub fn faults(mut self, faults: &[&str]) -> Self {
        self.fix_cluster();
        self.faults.extend(faults.iter().map(ToString::to_string));
        self
    }
    /// Turns the random faults off.
    pub fn without_nemesis(mut self) -> Self {
        self.fix_cluster();
        self.scenario.nemesis = None;
        self
    }
    /// A drawn value would replace the one that the test sets.
    fn stop_drawing(&mut self, key: &str) {
        if self.has_default_swarm {
            self.scenario.swarm.draws.retain(|draw| draw.key != key);
        }
    }
    /// Gives all seeds the same cluster, because the faults that a test chooses are meant for one.
    fn fix_cluster(&mut self) {
        if std::mem::take(&mut self.has_default_swarm) {
            self.scenario.swarm.draws.clear();
        }
        if !self.has_nodes {
            self.scenario.nodes = Count::N(fewest_nodes(self.catalogue.0[0]));
        }
    }
    /// Plants these bugs of the protocol.
    pub fn bugs(mut self, bugs: &[&str]) -> Self {
        self.bugs = bugs.iter().map(ToString::to_string).collect();
        self
    }
    /// Sets the seeds.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.campaign.seeds = Some(seeds);
        self
    }
    /// Sets the real time after which the search stops. Unless you set the seeds too, it uses all of this time.
    pub fn max_time(mut self, time: Span) -> Self {
        self.campaign.max_time = Some(time);
        self
    }
    /// Carries the failures from one search to the next, in a subfolder of this folder of the package. The test then
    /// reports which bugs are new, which still fail and which are fixed. With [`max_time`](Self::max_time) and without
    /// seeds, it continues after the seeds that it has tried before.
    pub fn corpus(mut self, folder: impl Into<PathBuf>) -> Self {
        self.campaign.corpus = Some(folder.into());
        self
    }
    /// Sets how the search chooses its runs: independently at random, or guided by the states that earlier runs
    /// reached.
    pub fn search(mut self, search: Search) -> Self {
        self.campaign.search = search;
        self
    }

    /// Also fails if any of the promises was never checked, or if a kind of fault that they cover never occurred, as
    /// `--strict` does.
    ///
    /// It applies to all seeds together, and not to a replay or a regression. [`find`](Self::find) panics in these
    /// cases, because they are not the failure that its caller expects.
    pub fn strict(mut self) -> Self {
        self.campaign.is_strict = true;
        self
    }

    /// Sets the directory of regression scenarios, which run before the seeds. New regressions are always stored there.
    /// The default is `regressions/TEST` in the package, where nothing is stored while the variable `CI` is set.
    pub fn regressions(mut self, folder: impl Into<PathBuf>) -> Self {
        self.regressions = Some(folder.into());
        self
    }

    /// Runs the search.
    ///
    /// # Panics
    ///
    /// If a promise or an expectation failed, a check was undecided, or no run tested something that the test names,
    /// such as a fault or a planted bug. The message shows how a failure happened and how to replay it.
    #[track_caller]
    pub fn check(self) {
        if let Err(counterexample) = self.hunt() {
            panic!("\n{counterexample}");
        }
    }

    /// Runs the search and returns the counterexample of the first failure. Use it where you expect a failure, for
    /// example with a planted bug. It runs no regression, has no corpus, and writes no file.
    ///
    /// # Panics
    ///
    /// If the protocol cannot run with these settings.
    pub fn find(mut self) -> Option<String> {
        self.campaign.is_meant = true;
        self.hunt().err()
    }

    /// Runs the regressions, and then the seeds. The error is the counterexample of the first failure.
    fn hunt(&self) -> Result<(), String> {
        // Read the scenario, and refuse a promise that could never fail.
        let (text, scenario) = self.written().unwrap_or_else(|problems| panic!("\n{problems}"));
        let protocol = self.catalogue.0[0];
        let unchecked = protocol.contract(&scenario.subjects[0].options).unchecked(protocol.info());
        if let Some(promise) = unchecked.first() {
            panic!(
                "nothing checks the promise `{promise}`; give it a deadline, or list it in `PROPERTIES` of an invariant"
            );
        }

        crate::failures::provide_witnesses();
        let mut places = Places::new();
        if let Some(folder) = &self.regressions {
            places.regressions = folder.clone();
            places.has_own_regressions = true;
            places.keeps = true;
        }

        // `SPLITBRAIN_REPLAY` replaces the whole search by one run.
        if let Ok(path) = std::env::var("SPLITBRAIN_REPLAY") {
            return self.known(&places).replay(Path::new(&path));
        }

        let known = self.known(&places);
        let campaign = self.campaign.with_environment().unwrap_or_else(|why| panic!("\n{why}"));
        let played = if campaign.is_meant { Ok(()) } else { known.play_regressions(&scenario) };
        match played {
            Ok(()) => campaign.run(&known, &scenario, &text),
            // A nightly search goes on, because an open bug must not hide a new one.
            Err(report) if campaign.corpus.is_some() => {
                let search = campaign.run(&known, &scenario, &text).err().unwrap_or_default();
                Err(format!("{report}\n{search}"))
            }
            Err(report) => Err(report),
        }
    }

    pub(super) fn known<'a>(&'a self, places: &'a Places) -> Known<'a> {
        Known { reporter: Reporter { catalogue: self.catalogue, places }, bugs: &self.bugs }
    }

    /// Returns the scenario as text, and as it is read from that text. Failure files contain the text, so the search
    /// must use the latter.
    pub(super) fn written(&self) -> Result<(String, Scenario), String> {
        let protocol = self.catalogue.0[0];
        let options = &self.scenario.subjects[0].options;

        // Choose a duration for a user's own protocol, unless the test sets one.
        let mut scenario = self.scenario.clone();
        if !self.has_duration && !protocol.info().is_built_in {
            let nodes = plan::nodes(&scenario.nodes, protocol, options, 0);
            scenario.duration =
                default_duration(&scenario, &ClusterInfo::of(&scenario, protocol, options, nodes));
        }

        // The faults of the test are already text, so they are put before the rest.
        let mut text = format::write(&scenario, &self.catalogue, &[])?;
        if !self.faults.is_empty() {
            if !scenario.faults.is_empty() {
                return Err("the scenario already has faults; write all faults in one place".into());
            }
            let lines =
                Vec::from_iter(self.faults.iter().map(|fault| format!("    {{ {fault} }},\n")));
            text = format!("faults = [\n{}]\n{text}", lines.concat());
        }
        let scenario = format::read(text.as_bytes(), "the settings of `fuzz`", &self.catalogue)
            .map_err(|e| e.to_string())?;

        self.check_faults(&scenario)?;
        Ok((text, scenario))
    }

    /// Refuses a fault of the test that would test less than it seems to.
    fn check_faults(&self, scenario: &Scenario) -> Result<(), String> {
        // Refuse a fault that would heal early, and so be gentler than the test says.
        let end = scenario.duration;
        for (line, text) in scenario.faults.iter().zip(&self.faults) {
            if let LineLasts::For(lasts) = line.lasts
                && line.at.to + lasts.to > end
            {
                return Err(format!(
                    "all faults heal at {end}, before `{text}` ends; set a longer `.duration(…)`"
                ));
            }
        }

        // Refuse a fault that no promise covers.
        let promises = self.catalogue.0[0].contract(&self.scenario.subjects[0].options).promises();
        for line in &scenario.faults[..self.faults.len()] {
            let kind = line.what.kind();
            let is_covered = promises.iter().any(|promise| promise.under.contains(&kind));
            if !promises.is_empty() && !is_covered {
                return Err(format!(
                    "no promise covers the fault `{kind}`, so no violation would fail the test; \
                     add it to the faults of a promise"
                ));
            }
        }
        Ok(())
    }
}

fn only(protocol: &'static dyn DynProtocol) -> Catalogue {
    Catalogue(Box::leak(Box::new([protocol])))
}

/// The scenario with which a search starts, for the only protocol of a catalogue.
fn first_scenario(catalogue: Catalogue) -> Scenario {
    let protocol = catalogue.0[0];
    let text = default_swarm::text(protocol);
    let read = format::read(text.as_bytes(), "the default search", &catalogue);
    let mut scenario = read.unwrap_or_else(|problems| panic!("\n{problems}"));

    // The test may still change the options, on which the duration depends.
    scenario.duration = Span::secs(12);
    scenario.title = format!("{} survives", protocol.name());
    scenario
}

/// Three nodes, unless that is too few for a Byzantine one.
fn fewest_nodes(protocol: &dyn DynProtocol) -> u32 {
    let enough = protocol.info().tolerating(1);
    let has_byzantine = protocol.contract(&read_options(protocol, "")).max_byzantine(enough) > 0;
    let nodes = if has_byzantine { enough.max(3) } else { 3 };
    nodes.clamp(*protocol.info().sizes.start(), *protocol.info().sizes.end())
}

#[track_caller]
fn read_options(protocol: &dyn DynProtocol, toml: &str) -> Options {
    match format::read_options(toml, &format!("[{}]", protocol.name()), protocol) {
        Ok(options) => options,
        Err(problems) => panic!("\n{problems}"),
    }
}
