//! Runs a scenario over many seeds, on all cores, and makes one summary.
//!
//! Each run is single-threaded, and the runs are independent. Their results are merged in a way that does not depend on
//! the order in which they finish, so the summary is the same for any number of threads.

mod aim;
mod assumptions;
mod avoid;
pub(crate) mod bugs;
mod case;
mod counterexample;
pub(crate) mod foreign;
mod other_seeds;
mod own_protocol;
mod pipeline;
mod seeds;
mod start;
mod written;

pub use case::Case;
pub use harness::{Extras, TraceDetail};

use crate::benchmark;
use crate::campaign::corpus::Input;
use harness::{Catalogue, DynProtocol, External, ForeignInputs, Monitor, Options, RunMode};
use scenarios::format::known_failures::Accepted;
use scenarios::format::{self, Bound, Choices, Expect, MetricBound, Scenario, Subject};
use scenarios::nemesis::{self, ClusterInfo};
use scenarios::plan;
use sim_core::fault::{FaultKind, Plan};
use std::borrow::Cow;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// One protocol in one scenario.
pub struct Runner<'a> {
    /// The name of the scenario: `raft/minority-leader`, or its path. With a variant: `raft/reads@lease`.
    pub name: String,
    /// The scenario.
    pub scenario: &'a Scenario,
    /// The protocol and its options in this scenario.
    pub subject: &'a Subject,
    /// Bugs that were planted in addition to those of the scenario.
    pub planted: Vec<String>,
    protocol: &'static dyn DynProtocol,
    change: Change,
    options: Options,
    pub(crate) catalogue: Catalogue,
    external: Option<External>,
    bugs_without_effect: bugs::WithoutEffect,
    moments: OnceLock<nemesis::Moments>,
    start: OnceLock<start::Start>,
    other_seeds: other_seeds::Cache,
    own_protocol: own_protocol::Known,
    /// Whether a report needs the measures of a benchmark.
    is_benchmark: AtomicBool,
    /// Whether a report needs the costs of a small run.
    shows_costs: AtomicBool,
    is_compared: AtomicBool,
    /// How much work the check of a history may take.
    pub(crate) checker_states: u64,
}

/// Changes to the options of a protocol before it runs.
enum Change {
    /// Plant these bugs.
    Plant(Vec<String>),
    /// Change the settings that would hide this bug, but do not plant it.
    Unmask(String),
}

impl Change {
    fn apply(&self, protocol: &dyn DynProtocol, options: &Options) -> Result<Options, String> {
        let unknown = |bug: &str| format!("{} has no bug `{bug}`", protocol.name());
        match self {
            Change::Plant(bugs) => bugs.iter().try_fold(options.clone(), |options, bug| {
                protocol.plant(&options, bug).ok_or_else(|| unknown(bug))
            }),
            Change::Unmask(bug) => protocol.unmask(options, bug).ok_or_else(|| unknown(bug)),
        }
    }

    /// The options without settings that would hide the bugs, and without the bugs.
    fn without_bugs(&self, protocol: &dyn DynProtocol, options: &Options) -> Options {
        let bugs = match self {
            Change::Plant(bugs) => bugs.as_slice(),
            Change::Unmask(bug) => std::slice::from_ref(bug),
        };
        let unmask =
            |options: Options, bug: &String| protocol.unmask(&options, bug).unwrap_or(options);
        bugs.iter().fold(options.clone(), unmask)
    }
}

/// A seed whose two runs differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The seed.
    pub seed: u64,
    /// The first step that differs; none if only the end differs.
    pub step: Option<u64>,
}

impl<'a> Runner<'a> {
    /// Prepares the protocol of a scenario, with bugs planted in addition to those of the scenario.
    ///
    /// # Errors
    ///
    /// If the protocol has no such bug, or the program that it runs cannot start.
    pub fn new(
        catalogue: Catalogue,
        name: &str,
        scenario: &'a Scenario,
        subject: &'a Subject,
        bugs: &[String],
    ) -> Result<Self, String> {
        let change = Change::Plant(bugs.to_vec());
        Runner::changed(catalogue, name, scenario, subject, change)
    }

    /// Prepares the protocol with the settings that let a bug show, but without the bug.
    ///
    /// # Errors
    ///
    /// If the protocol has no such bug.
    pub fn unmasked(
        catalogue: Catalogue,
        name: &str,
        scenario: &'a Scenario,
        subject: &'a Subject,
        bug: &str,
    ) -> Result<Self, String> {
        Runner::changed(catalogue, name, scenario, subject, Change::Unmask(bug.to_owned()))
    }

    /// Prepares the protocol with changed options, and checks that it can run the scenario.
    fn changed(
        catalogue: Catalogue,
        name: &str,
        scenario: &'a Scenario,
        subject: &'a Subject,
        change: Change,
    ) -> Result<Self, String> {
        // Work out the options: those of the file, with the change, fitted to the faults of the scenario.
        let protocol = catalogue
            .get(&subject.protocol)
            .ok_or_else(|| format!("there is no protocol `{}`", subject.protocol))?;
        let options = change.apply(protocol, &subject.options)?;
        let options = foreign::fitted(options, protocol, scenario, &catalogue);

        let planted = match &change {
            Change::Plant(bugs) => bugs.clone(),
            Change::Unmask(_) => Vec::new(),
        };
        let name = match &scenario.variant {
            Some(variant) => format!("{name}@{}", variant.name),
            None => name.to_owned(),
        };
        scenario.name_nodes(protocol, &options);

        // Refuse faults that the program or the protocol cannot take, before any seed runs.
        let external = protocol.contract(&options).external().transpose()?;
        if let Some(external) = &external
            && let Some(why) = foreign::refusal(scenario, protocol, &options, external)
        {
            return Err(why);
        }
        if let Some(why) = protocol.info().refuses(FaultKind::Duplicate)
            && scenario.network.duplicate != sim_core::Chance::NEVER
        {
            return Err(format!("{} does not support `network.duplicate`: {why}", protocol.name()));
        }

        avoid::check(scenario, protocol, &options, &catalogue)?;

        let bugs_without_effect = bugs::WithoutEffect::of(protocol.planted(&options));
        Ok(Runner {
            name,
            scenario,
            subject,
            planted,
            protocol,
            change,
            options,
            catalogue,
            external,
            bugs_without_effect,
            moments: Default::default(),
            start: Default::default(),
            other_seeds: Default::default(),
            own_protocol: Default::default(),
            is_benchmark: false.into(),
            shows_costs: true.into(),
            is_compared: false.into(),
            checker_states: harness::RunLimits::DEFAULT.checker_states,
        })
    }

    /// A comparison says what each contender keeps. From now on, known failures count like all others.
    pub(crate) fn join_comparison(&self) {
        self.is_compared.store(true, Ordering::Relaxed);
    }

    /// The failures that it accepts, by name.
    pub(crate) fn known_failures(&self) -> impl Iterator<Item = (&String, &Accepted)> {
        let all = self.scenario.known_failures.iter();
        all.filter(|_| !self.is_compared.load(Ordering::Relaxed))
    }

    /// The program that runs as the nodes, if it is not part of splitbrain.
    pub fn external(&self) -> Option<&External> {
        self.external.as_ref()
    }

    /// Whether it runs in real time. A seed then repeats only the faults.
    pub fn is_real_time(&self) -> bool {
        self.external().is_some_and(|external| external.is_real_time)
    }

    /// The versions of other software on which its runs depend, by name.
    pub fn versions(&self) -> Vec<(String, String)> {
        self.external().map_or_else(
            || self.protocol.info().adapter.versions(),
            |external| external.versions.clone(),
        )
    }

    /// Lets this thread print the names of nodes as the protocol has them. Drawing a case does this, too.
    pub fn name_nodes(&self) {
        self.scenario.name_nodes(self.protocol, &self.options);
    }

    /// The protocol.
    pub fn protocol(&self) -> &'static dyn DynProtocol {
        self.protocol
    }

    /// The options of the protocol with the planted bugs, before a seed draws any.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// The number of operations that the scenario lists, if clients ask for nothing else.
    pub fn listed(&self) -> Option<u64> {
        let Scenario { operations, clients, .. } = self.scenario;
        let listed = operations.as_ref().filter(|_| clients.count > 0 && !clients.others_random);
        listed.map(|listed| listed.len() as u64)
    }

    /// The bugs that the scenario itself plants in the protocol, by id.
    pub fn own_bugs(&self) -> Vec<String> {
        self.protocol.planted(&self.subject.options)
    }

    /// All planted bugs, by id.
    pub fn bugs(&self) -> Vec<String> {
        let own = self.own_bugs();
        let added =
            self.planted.iter().filter(|bug| !own.contains(bug)).cloned().collect::<Vec<_>>();
        own.into_iter().chain(added).collect()
    }

    /// The load of its clients; none if there are no clients.
    pub fn load(&self) -> Option<&str> {
        let clients = &self.scenario.clients;
        let own = self.protocol.info().loads.first().copied().filter(|_| clients.count > 0);
        clients.load.as_deref().or(own)
    }

    /// Draws the inputs of a seed.
    ///
    /// The faults are drawn for the options without the planted bugs, so that a bug does not change what is promised.
    /// Settings that would hide the bugs are changed before. Only aimed faults depend on a bug, through the moments
    /// that it causes.
    pub fn case(&self, seed: u64) -> Case<'a> {
        self.monitored_case(seed, &())
    }

    /// The monitor can cancel the probes, and the run that measures the start of servers.
    fn monitored_case(&self, seed: u64, monitor: &dyn Monitor) -> Case<'a> {
        let mut case = self.drawn_case(seed, Some(monitor));
        self.replace_leader(&mut case);
        self.avoid_fatal_crashes(&mut case);
        let start = self.start_of(&case, monitor);
        self.move_behind_start(&mut case, start);
        self.add_other_seeds(&mut case, start);
        case
    }

    /// The case of a seed with its faults. Without a monitor, nothing runs for this, so no fault aims.
    fn drawn_case(&self, seed: u64, monitor: Option<&dyn Monitor>) -> Case<'a> {
        let case = self.case_with_nodes(seed);
        let plan::Drawn { plan, aims, .. } = self.draw(&case, monitor);
        self.with_warm_up(Case { plan, aims, ..case })
    }

    /// The case of an input, for which nothing is drawn.
    pub fn case_of(&self, input: &Input) -> Case<'a> {
        let Input { seed, nodes, plan, choices } = input.clone();
        let case = Case { nodes, plan, ..self.case_without_plan(seed, choices) };

        // The plan already includes the start. To measure it only for the other seeds would cost each replay a run.
        let mut case = self.with_warm_up(case);
        self.add_other_seeds(&mut case, sim_core::Span::ZERO);
        case
    }

    /// The scenario with the values that were chosen for the keys of `[swarm]`, and the choices that fit together.
    fn apply_choices(&self, choices: Choices) -> (Cow<'a, Scenario>, Choices) {
        self.name_nodes();
        let swarm = &self.scenario.swarm;
        let drawn = match choices.is_empty() {
            true => None,
            false => format::drawn(swarm, choices, &self.catalogue),
        };
        match drawn {
            Some((scenario, choices)) => (Cow::Owned(scenario), choices),
            None => (Cow::Borrowed(self.scenario), Choices::new()),
        }
    }

    /// The case of a seed, without its faults.
    fn case_with_nodes(&self, seed: u64) -> Case<'a> {
        let mut case = self.case_without_plan(seed, self.scenario.swarm.draw(seed));
        case.nodes = plan::nodes(&case.scenario.nodes, self.protocol, &case.options, seed);
        case
    }

    /// The case with these values for the keys of `[swarm]`. It has no nodes and no faults yet.
    fn case_without_plan(&self, seed: u64, choices: Choices) -> Case<'a> {
        let (scenario, choices) = self.apply_choices(choices);
        let protocol = self.protocol.name();
        let subject = scenario.subjects.iter().find(|subject| subject.protocol == protocol);
        let subject = subject.unwrap_or(self.subject);

        let options = self.change.apply(self.protocol, &subject.options);
        let options = options.expect("`Runner::changed` has checked that these bugs exist");
        let options = self.with_own_starts(options);
        let options_without_bugs = self.change.without_bugs(self.protocol, &subject.options);

        // Random faults wait until servers have started, so the run must know which ones are random.
        let runs_servers = self.protocol.info().adapter.runs_servers();
        let first_random_fault = runs_servers.then(|| plan::first_random(self.scenario));

        Case {
            seed,
            choices,
            options: foreign::fitted(options, self.protocol, self.scenario, &self.catalogue),
            options_without_bugs: self.protocol.with_model(options_without_bugs, &self.catalogue),
            load: subject.load.clone(),
            nodes: 0,
            plan: Plan::default(),
            aims: Default::default(),
            mode: RunMode::Full,
            foreign: ForeignInputs { first_random_fault, ..ForeignInputs::default() },
            scenario,
        }
    }

    /// The expected results of a run with this number of nodes, which gives the formulas their values.
    pub fn expect(&self, nodes: u32) -> Cow<'_, Expect> {
        let expect = &self.scenario.expect;
        let is_open = |wanted: &MetricBound| matches!(wanted.bound, Bound::ClosedForm { .. });
        if !expect.each.iter().chain(&expect.all).any(is_open) {
            return Cow::Borrowed(expect);
        }

        let mut expect = expect.clone();
        for wanted in expect.each.iter_mut().chain(&mut expect.all) {
            let forms = self.protocol.info().closed_forms;
            if let Bound::ClosedForm { gives, .. } = &mut wanted.bound {
                let form = forms.iter().find(|form| form.measure == wanted.measure);
                *gives = form.map(|form| (form.of)(u64::from(nodes)));
            }
        }
        Cow::Owned(expect)
    }

    /// The kinds of fault that are possible in a case: those of the file, and those that its nemesis may use.
    pub fn allowed(&self, case: &Case<'_>) -> Vec<FaultKind> {
        let scenario = case.scenario.as_ref();
        let mut kinds: Vec<FaultKind> =
            scenario.faults.iter().map(|line| line.what.kind()).collect();
        if let Some(nemesis) = &scenario.nemesis {
            let has_others = scenario.crash_points() != Some(nemesis::CrashPoints::All);
            let allowed = nemesis::allowed(nemesis, &self.cluster(case)).into_iter();
            kinds.extend(
                allowed.filter(|kind| has_others || nemesis::crash_points::KINDS.contains(kind)),
            );
        }
        kinds
    }

    /// The cluster that the nemesis of a case works on.
    pub(crate) fn cluster<'b>(&'b self, case: &'b Case<'_>) -> ClusterInfo<'b> {
        ClusterInfo::of(&case.scenario, self.protocol, &case.options_without_bugs, case.nodes)
    }

    /// The events that a search can aim faults at.
    pub fn moments(&self) -> Vec<String> {
        let nemesis = self.scenario.nemesis.as_ref();
        nemesis.map_or_else(Vec::new, |nemesis| nemesis::moments(nemesis, self.protocol))
    }
}

#[doc(hidden)]
impl<'a> Runner<'a> {
    /// From now on, small runs have their costs only if an expectation needs them.
    pub fn leave_out_costs(&self) {
        self.shows_costs.store(false, Ordering::Relaxed);
    }

    /// The kinds of fault that are possible in a seed. Its faults are not drawn for this.
    pub fn allowed_in(&self, seed: u64) -> Vec<FaultKind> {
        self.allowed(&self.case_with_nodes(seed))
    }

    /// Some measures are computed only on request. From now on, each run has this one.
    pub fn measure(&self, name: &str) {
        self.is_benchmark.fetch_or(benchmark::has_measure(name), Ordering::Relaxed);
    }

    /// All protocols.
    pub fn catalogue(&self) -> Catalogue {
        self.catalogue
    }

    /// The path of the Rust type of a user's protocol. Stored files have it, because a test and a command can have
    /// different names for the protocol.
    pub fn rust_type(&self) -> Option<String> {
        let is_own = !self.protocol.info().is_built_in && self.external.is_none();
        is_own.then(|| self.protocol.info().type_name.to_owned())
    }

    /// Like [`case`](Self::case), but without the changes to the faults for which the system must run first.
    pub fn sample_case(&self, seed: u64) -> Case<'a> {
        self.drawn_case(seed, None)
    }
}
