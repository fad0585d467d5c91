//! The faults and expectations of a scenario: which of them no run can test, and which faults a run has not tested.

use super::{Case, Runner};
use scenarios::format::{Count, FaultKinds, FaultLine, Quantity, What};
use scenarios::nemesis::{self, ClusterInfo};
use sim_core::fault::{FaultKind, Lasts, PlannedFault, Random};
use sim_core::judge::{Check, Source};
use sim_core::measure::SHARES;
use sim_core::outcome::Outcome;
use std::collections::BTreeMap;

impl Runner<'_> {
    /// Says which part of the scenario no run can test, and what to write instead. A stored failure must replay as it
    /// was, so only the commands that try new seeds refuse such a scenario.
    #[doc(hidden)]
    pub fn why_untestable(&self) -> Option<String> {
        if self.regression().is_some() {
            return None;
        }
        self.impossible_fault().or_else(|| self.impossible_share())
    }

    /// Finds a percentage without its sign: `abort-rate = "< 5"` would hold in every run.
    fn impossible_share(&self) -> Option<String> {
        let expect = &self.scenario.expect;
        for wanted in expect.each.iter().chain(&expect.all) {
            if SHARES.contains(&wanted.measure.as_str())
                && let Some(Quantity::Number(number)) = wanted.bound.limit()
                && number > 1.0
            {
                return Some(format!(
                    "`{wanted}` compares a share with {number}, but a share is between 0 and 1; \
                     for a percentage, write {number}%"
                ));
            }
        }
        None
    }

    fn impossible_fault(&self) -> Option<String> {
        let protocol = self.protocol.name();
        for line in &self.scenario.faults {
            let name = name_of(line);
            if line.what.kind() == FaultKind::Forge
                && self.protocol.info().lacks_lies(FaultKind::Forge)
            {
                return Some(format!(
                    "{name} cannot occur, because {protocol} declares no false messages \
                     (`Byzantine::lies`); remove it, or write `silence` or `replay`"
                ));
            }
            if let What::Fixed(fault) = &line.what
                && let Some(why) = sim_core::never_acts(fault)
            {
                return Some(format!("{name} changes nothing, because {why}; change or remove it"));
            }
        }

        // The values of `[swarm]` can make a kind possible in some seeds, so only the runs can show that none does.
        let nemesis = self.scenario.nemesis.as_ref()?;
        let FaultKinds::These(named) = &nemesis.kinds else { return None };
        if !self.scenario.swarm.draws.is_empty() {
            return None;
        }
        let possible = self.possible_kinds();

        // Commands and restarts are drawn apart from the other kinds, and the reader has checked them.
        let is_impossible = |kind: &&FaultKind| {
            kind.random() != Random::Never
                && !possible.contains(kind)
                && !nemesis.except.contains(kind)
        };
        let kind = *named.iter().find(is_impossible)?;
        let (why, advice) = self.why_impossible(kind);
        Some(format!("`{kind}` in nemesis.kinds cannot occur, because {why}; {advice}"))
    }

    /// The Byzantine faults that a user's protocol promises to tolerate, but that the nemesis cannot inject.
    pub(crate) fn impossible_lies(&self) -> Vec<Check> {
        let Some(nemesis) = &self.scenario.nemesis else { return Vec::new() };
        let section = format!("{}.", self.protocol.name());
        let draws_options = self.scenario.keys.drawn.iter().any(|key| key.starts_with(&section));
        if self.protocol.info().is_built_in || self.protocol.info().is_foreign || draws_options {
            return Vec::new();
        }

        let promised = self.protocol.contract(&self.options).tolerated_faults();
        let possible = self.possible_kinds();
        let mut checks = Vec::new();
        for &kind in &promised {
            let is_wanted = kind.is_byzantine() && nemesis::is_asked_for(kind, nemesis, &promised);
            if is_wanted && (!possible.contains(&kind) || self.protocol.info().lacks_lies(kind)) {
                let (why, advice) = self.why_impossible(kind);
                let name = format!("the promised fault {kind}");
                checks.push(Check::open(Source::Fault, &name, &why).advising(&advice));
            }
        }
        checks
    }

    /// The kinds of fault that the nemesis can draw in any size of the cluster.
    fn possible_kinds(&self) -> Vec<FaultKind> {
        let Some(nemesis) = &self.scenario.nemesis else { return Vec::new() };
        let mut kinds = Vec::new();
        for nodes in self.sizes() {
            let cluster = ClusterInfo::of(self.scenario, self.protocol, &self.options, nodes);
            kinds.append(&mut nemesis::allowed(nemesis, &cluster));
        }
        kinds
    }

    fn sizes(&self) -> Vec<u32> {
        match &self.scenario.nodes {
            Count::Any(sizes) => sizes.clone(),
            fixed => vec![scenarios::plan::nodes(fixed, self.protocol, &self.options, 0)],
        }
    }

    /// Why the nemesis cannot inject a kind of fault, and what to write.
    fn why_impossible(&self, kind: FaultKind) -> (String, String) {
        let entry = self.protocol;
        let protocol = entry.name();
        let nodes = self.sizes().into_iter().max().unwrap_or_default();
        let enough = entry.info().tolerating(1);
        let lacks_byzantine_nodes = entry.info().is_byzantine(kind)
            && entry.contract(&self.options).max_byzantine(nodes) == 0;
        let no_byzantine_nodes = format!("{protocol} tolerates no Byzantine node among {nodes}");

        if !entry.contract(&self.options).tolerated_faults().contains(&kind)
            && !entry.info().lacks_lies(kind)
        {
            let why = format!("{protocol} does not promise to tolerate it");
            (why, "remove it, or write nemesis.beyond = true".into())
        } else if lacks_byzantine_nodes && entry.contract(&self.options).max_byzantine(enough) > 0 {
            (no_byzantine_nodes, format!("write nodes = {enough}"))
        } else if lacks_byzantine_nodes && !entry.info().is_built_in {
            (no_byzantine_nodes, "declare `byzantine_nodes` and `Byzantine::lies`".into())
        } else if entry.info().lacks_lies(kind) {
            let why = format!("{protocol} declares no false messages");
            (why, "remove it, or declare `Byzantine::lies`".into())
        } else {
            ("this cluster has nothing that it can affect".into(), "remove it".into())
        }
    }

    /// Adds an open check for each fault of the scenario that this run has not tested as it is written.
    pub(super) fn add_faults_without_effect(&self, case: &Case<'_>, outcome: &mut Outcome) {
        // Nobody wrote the faults of a regression, and a fix can change which of them have an effect.
        if self.regression().is_some() {
            return;
        }

        let starts = BTreeMap::from_iter(outcome.faults.waited.iter().map(|it| (it.id, it.until)));
        let heals_early = |fault: &PlannedFault| match fault.lasts {
            Lasts::For(span) => *starts.get(&fault.id).unwrap_or(&fault.at) + span > case.plan.heal,
            Lasts::UntilHealed | Lasts::Forever => false,
        };

        for line in &case.scenario.faults {
            let no_effect =
                outcome.faults.no_effect.iter().filter(|no_effect| no_effect.id.fault == line.id);
            let planned = case.plan.faults.iter().filter(|planned| planned.id.fault == line.id);

            if self.external().is_none()
                && planned.clone().next().is_some_and(|first| stays_hidden(first, case))
            {
                let check =
                    Check::open(Source::Fault, &name_of(line), "only a restart shows its effect");
                outcome.untested.push(check.advising("add a `crash` of the node after it"));
                continue;
            }

            // A fault that heals early is gentler than the scenario says. One whole repetition is enough.
            let has_missed = |fault: &PlannedFault| no_effect.clone().any(|it| it.id == fault.id);
            if planned.clone().any(heals_early)
                && planned.clone().all(|fault| heals_early(fault) || has_missed(fault))
            {
                let why = "the end of `duration` healed it early";
                let check = Check::open(Source::Fault, &name_of(line), why);
                outcome.untested.push(check.advising("use a longer `duration` or a shorter `for`"));
                continue;
            }

            // A run that ends early does not list the faults that it has never reached.
            let has_occurred = outcome.faults.counts.of(line.what.kind()) > 0;
            let may_have_acted = has_occurred || outcome.has_known_failure();
            if may_have_acted && no_effect.clone().count() < planned.count() {
                continue;
            }

            let why = no_effect
                .map(|no_effect| no_effect.why.as_str())
                .next()
                .unwrap_or("it did not occur");
            let advice = match line.on {
                Some(_) => "change its event (`on`), or remove it",
                None => "change its time or its targets, or remove it",
            };
            outcome.untested.push(Check::open(Source::Fault, &name_of(line), why).advising(advice));
        }
    }
}

/// A Rust protocol reads its disk only when it restarts, so damage without a later restart harms nobody.
fn stays_hidden(damage: &PlannedFault, case: &Case<'_>) -> bool {
    let may_restart_later = |other: &PlannedFault| {
        let kind = other.fault.kind();
        let ends_later = match other.lasts {
            Lasts::For(span) => other.on.is_some() || other.at + span >= damage.at,
            Lasts::UntilHealed => kind.is_crash() || other.on.is_some() || other.at >= damage.at,
            Lasts::Forever => false,
        };
        (kind.is_crash() || kind == FaultKind::Restart) && ends_later
    };
    matches!(damage.fault.kind(), FaultKind::BitRot | FaultKind::LyingSync)
        && !case.plan.faults.iter().any(may_restart_later)
}

fn name_of(line: &FaultLine) -> String {
    format!("fault {} ({})", line.id, line.what.kind())
}
