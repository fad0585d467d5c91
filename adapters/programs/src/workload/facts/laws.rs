//! Laws over generated lines: no right program fails, however its nodes stop, and each planted mistake does.

use super::*;
use sim_core::Rng;

const NODES: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];

fn facts(algorithm: Algorithm) -> Facts {
    let mut facts = Facts::default();
    facts.terms.algorithm = Some(algorithm);
    facts.terms.healed = Time::ZERO + Span::secs(20);
    facts
}

impl Facts {
    /// The node acts on a message. Returns whether it prints its line, or else crashes before it.
    fn acts(&mut self, node: NodeId, rng: &mut Rng) -> bool {
        self.on_time(self.incarnations.now + Span::millis(1));
        self.incarnations.on_input(node);

        let crashes = node != NODES[2] && rng.below(8) == 0;
        if crashes {
            self.forget(node);
        }
        !crashes
    }
}

/// Each seed without and with the mistake, which is at the one node that never stops.
fn law(fails: impl Fn(bool, &mut Rng) -> bool) {
    for seed in 0..300 {
        for is_wrong in [false, true] {
            assert_eq!(fails(is_wrong, &mut Rng::at(seed)), is_wrong, "seed {seed}");
        }
    }
}

#[test]
fn an_order_survives_restarts_and_no_ops_but_not_a_gap() {
    law(|is_wrong, rng| {
        let mut facts = facts(Algorithm::Raft);
        facts.terms.baseline.decides_typed_values = true;
        let mut log = Vec::new();
        for number in 0..12 {
            log.push(format!("v{number}"));
            facts.decisions.proposals.add("v{n}", &log[log.len() - 1]);
            log.extend((rng.below(3) == 0).then(|| "noop".to_owned()));
        }

        let skipped = format!("v{}", rng.below(11));
        let mut indices = [0; 3];
        while indices.iter().any(|index| *index < log.len()) {
            let node = NODES[rng.index(3)];
            let index = &mut indices[node.index()];
            let Some(value) = log.get(*index) else { continue };
            *index += 1;

            // One other node must show the whole order.
            if node == NODES[0] && !facts.acts(node, rng) {
                *index = rng.index(*index + 1);
            } else if !(is_wrong && node == NODES[2] && *value == skipped) {
                facts.applies(node, Decided { value, rest: "" });
            }
        }
        !facts.found.is_empty()
    });
}

#[test]
fn a_stop_excuses_a_vote_without_a_line_but_nothing_else_does() {
    law(|is_wrong, rng| {
        let mut facts = facts(Algorithm::TwoPhaseCommit);
        facts.terms.baseline.voters = NODES[1..].to_vec();
        facts.terms.baseline.coordinators = vec![NODES[0]];

        let unvoted = rng.below(10);
        for number in 0..10 {
            let name = &number.to_string();
            for node in rng.choose(&NODES[1..], 2) {
                if facts.acts(node, rng) && !(is_wrong && node == NODES[2] && number == unvoted) {
                    facts.transactions.votes(node, name, true);
                }
            }
            for node in rng.choose(&NODES, 3) {
                if facts.acts(node, rng) {
                    facts.concludes(node, name, true, &[]);
                    let found =
                        facts.transactions.check_own_votes(name, &facts.terms, &facts.incarnations);
                    facts.report(found);
                }
            }
        }
        let absence = facts.transactions.absence(&NODES[1..], &facts.terms, &facts.incarnations);
        absence.is_some() || !facts.found.is_empty()
    });
}

#[test]
fn a_stop_excuses_a_compensation_without_a_line_but_nothing_else_does() {
    law(|is_wrong, rng| {
        let mut facts = facts(Algorithm::Saga);
        let forgotten = rng.below(10);
        for number in 0..10 {
            let name = &number.to_string();
            for node in NODES {
                if facts.acts(node, rng) {
                    facts.does(node, name, None);
                }
            }
            for node in NODES.into_iter().rev() {
                if facts.acts(node, rng) && !(is_wrong && node == NODES[2] && number == forgotten) {
                    facts.undoes(node, name, None);
                }
            }
            facts.concludes(NODES[0], name, false, &[]);
        }
        !facts.found.is_empty() || matches!(facts.sagas_end(), Some(Standing::Late(_)))
    });
}

/// Two leaders of one term violate `single-leader`, but the cluster has a leader for as long as either is live.
#[test]
fn a_term_has_a_leader_while_any_of_its_leaders_is_live() {
    for order in [[0, 1], [1, 0]] {
        for survivor in order {
            let mut facts = facts(Algorithm::Raft);
            facts.leaders.has_terms = true;
            facts.leaders.election = Election::OnlyLeaders;
            facts.leaders.leads(NODES[2], "", "1", Source::Pattern);
            for index in order {
                facts.leaders.leads(NODES[index], "", "2", Source::Pattern);
            }
            assert_eq!(facts.leaders.disagreement(&[NODES[survivor], NODES[2]]), None);
            assert!(facts.leaders.disagreement(&[NODES[2]]).is_some());
        }
    }
}
