//! What is fixed before a run starts.

use super::model::Model;
use crate::server::runtime::deadlines::Deadlines;
use crate::server::runtime::fault_free_run;
use crate::server::runtime::kernel_choices::Machines;
use crate::server::runtime::requests::End;
use crate::server::spec::installed::{self, Installed};
use crate::server::spec::networks::Networks;
use crate::server::spec::options::FirstStart;
use crate::server::spec::roles::{Roles, in_key};
use crate::server::spec::{compose, groups, patterns};
use crate::workload::run;
use harness::{DigestDetail, Job};
use regex_lite::Regex;
use sim_core::NodeId;
use sim_core::fault::{Fault, FaultId, PlannedFault};
use sim_core::files::DiskRules;
use sim_core::sorted::VecMap;
use std::sync::Arc;

#[derive(Default)]
pub(crate) struct Settings {
    pub has_terminals: bool,
    pub needs_baseline: bool,
    pub model: Option<Model>,
    pub participants: Vec<NodeId>,
    pub has_http_client: bool,
    /// Whether its requests have `{port}`.
    pub needs_port: bool,
    pub cpu_limit: sim_core::Span,
    pub log_ending: Option<String>,
    /// What log lines call the nodes, if the scenario says it.
    pub ids: Vec<String>,
    /// The nodes from the lowest to the highest, if the scenario says it.
    pub order: Vec<NodeId>,
    pub proved_patterns: Vec<String>,
    /// Whether the command has further seeds that can prove a pattern.
    pub has_other_seeds: bool,
    pub installed: Arc<Installed>,
    pub roles: Roles,
    /// The wall clock at the time 0.
    pub date: u64,
    /// The further names of machines.
    pub hosts: Vec<(String, NodeId)>,
    pub networks: Networks,
    /// The nodes of each service.
    pub groups: Vec<Vec<NodeId>>,
    pub group_names: Vec<String>,
    /// Whether it is an attempt to shrink a failure. No report shows it, and the next one is almost the same.
    pub is_attempt: bool,
    pub disk_rules: DiskRules,
    /// Whether the files of a first start are stored when it ends.
    pub has_safe_start: bool,
    /// Whether only the other seeds have that.
    pub attacks_first_start: bool,
    pub has_faults_at_start: bool,
    pub processors: Option<u32>,
    pub is_application: bool,
    pub must_all_serve: bool,
    /// The node of the tests.
    pub tester: Option<NodeId>,
    pub faults: VecMap<FaultId, Fault>,
    /// The log lines that faults wait for, by their places in the plan.
    pub awaited: VecMap<u32, Vec<Regex>>,
    pub deadlines: Deadlines,
    /// The faults from this id on occur only after the start.
    pub first_random: Option<u32>,
    /// Without clients, nothing shows that the programs have finished. So they get all of a written recovery time.
    pub runs_to_the_end: bool,
}

impl Settings {
    pub(crate) fn group_of(&self, node: NodeId) -> Option<usize> {
        self.groups.iter().position(|nodes| nodes.contains(&node))
    }

    /// Replicas have one name.
    pub(crate) fn service_of(&self, node: NodeId) -> &str {
        match self.group_of(node) {
            Some(group) => &self.group_names[group],
            None if node.is_client() => "client",
            None if self.tester == Some(node) => harness::Services::TESTER,
            None => "node",
        }
    }

    pub(crate) fn end(&self, node: NodeId) -> End<'_> {
        let is_under_test = !node.is_client() && self.tester != Some(node);
        End { node, service: self.service_of(node), is_under_test }
    }

    /// Resolves the options of a job. An error says what is wrong in the scenario.
    pub(crate) fn new(job: &Job<'_>, machines: Machines) -> Result<Settings, String> {
        let written = job.options.get();
        let nodes = job.settings.nodes;
        let clients = job.clients.as_ref().map_or(0, |_| job.settings.clients);
        let installed = installed::load(written)?;
        if clients > 0 && written.client.is_none() && written.put.is_none() {
            return Err(
                "`client` is missing; name the client program, or write clients.count = 0".into()
            );
        }

        // Add the services of the compose file, and work out what each machine starts.
        let options = &*compose::expand(written)?;
        let mut roles = Roles::new(options, nodes, clients)?;
        roles.complete(&installed.containers, options, written);
        let services = groups::services(options);
        let networks = Networks::of(options);
        services.label_nodes(nodes);
        if !options.ids.is_empty() && options.ids.len() != nodes as usize {
            return Err(format!("`ids` needs one name for each of the {nodes} nodes"));
        }

        // Give the replay of a violation more processor time, so that a slower host still reproduces it.
        let cpu_factor = if crate::session::worker().replays_violation.get() { 10 } else { 1 };
        let has_safe_start = options.has_safe_start(job.seed);
        let first_random =
            if options.faults_at_start { None } else { job.foreign.first_random_fault };
        let is_untested_compose = options.compose.is_some() && options.test.is_none();
        let mut http_requests = written.put.iter().chain(&written.get);
        let faults = job.plan.faults.iter().map(|planned| (planned.id, planned.fault.clone()));

        Ok(Settings {
            // These say what is checked, and how clients and logs are read.
            has_terminals: services.has_terminals,
            needs_baseline: patterns::need_baseline(written),
            model: options.algorithm().map(|algorithm| Model::new(algorithm, job)).transpose()?,
            participants: match &options.participants {
                Some(names) => in_key("participants", groups::nodes_named(names, options, nodes))?,
                None => Vec::new(),
            },
            has_http_client: written.put.is_some(),
            log_ending: options.log.clone(),
            ids: options.ids.clone(),
            order: patterns::order(options, nodes)?,
            proved_patterns: options.proved_patterns.clone(),
            has_other_seeds: !fault_free_run::other_jobs(job).is_empty(),
            needs_port: http_requests.any(|request| request.contains("{port}")),

            // These describe the machines and their programs.
            cpu_limit: options.cpu_limit.unwrap_or(native::CPU_LIMIT) * cpu_factor,
            awaited: awaited_lines(&job.plan.faults, &roles)?,
            installed,
            roles,
            date: options.epoch()?,
            hosts: groups::hosts(&services, &networks, nodes),
            networks,
            groups: services.groups.iter().map(|(_, nodes)| nodes.clone()).collect(),
            group_names: services.groups.iter().map(|(name, _)| name.clone()).collect(),
            is_attempt: job.extras.digest == DigestDetail::Off,

            // These describe the disks and the first start.
            disk_rules: if machines == Machines::Kind {
                DiskRules::Ext4
            } else {
                options.disk_rules(job.seed)
            },
            has_safe_start,
            attacks_first_start: !has_safe_start
                && options.first_start == Some(FirstStart::MostlySafe)
                && !services.has_safe_start,
            has_faults_at_start: options.faults_at_start,
            processors: options.processors,
            is_application: services.is_application() || services.has_terminals,
            must_all_serve: options.all_serve,
            tester: services.tester(nodes),

            // These describe the faults and the end of the run.
            faults: faults.collect(),
            deadlines: Deadlines::new(job.plan.heal, job.recovery_time.unwrap_or(run::RECOVERY)),
            first_random,
            runs_to_the_end: clients == 0 && (job.recovery_time.is_some() || is_untested_compose),
        })
    }
}

fn awaited_lines(plan: &[PlannedFault], roles: &Roles) -> Result<VecMap<u32, Vec<Regex>>, String> {
    let mut all = VecMap::new();
    for (index, fault) in (0..).zip(plan) {
        if let Some(text) = fault.on.as_ref().and_then(|on| on.event.strip_prefix("logs ")) {
            let wrong = |why| {
                format!("in fault {}, {text:?} is not a valid regular expression: {why}", fault.id)
            };
            let patterns = roles.nodes.iter().flat_map(|role| &role.patterns);
            let of_fact =
                patterns.filter(|pattern| text == format!("{{{}}}", pattern.statement.key()));
            let mut lines = Vec::from_iter(of_fact.map(|pattern| pattern.regex.clone()));
            if lines.is_empty() {
                lines.push(Regex::new(text).map_err(wrong)?);
            }
            all.insert(index, lines);
        }
    }
    Ok(all)
}
