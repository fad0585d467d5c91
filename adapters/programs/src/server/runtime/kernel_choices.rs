//! Which of Linux's legal answers a run gets.

use super::after_kill::Incarnations;
use crate::server::spec::options::Options;
use crate::server::spec::placeholders;
use native::Choice;
use sim_core::sorted::VecSet;
use sockets::Packet;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Machines {
    /// As the seed draws them.
    Drawn,
    /// With the rules of ext4, and without choices. A rehearsal must be the same for all seeds.
    Kind,
}

#[derive(Default)]
pub(crate) struct Choices {
    chosen: Vec<Choice>,
    /// Those that have changed an answer in this run.
    pub taken: VecSet<Choice>,
    pub incarnations: Incarnations,
}

/// How many of four seeds make it.
fn share(choice: Choice) -> usize {
    match choice {
        Choice::UnsortedListings | Choice::TimeWait => 3,
        // Few seeds restart two services in the other order, so none of them may go without it.
        Choice::MovingAddresses => 4,
        _ => 2,
    }
}

fn applies(choice: Choice, options: &Options) -> bool {
    match choice {
        Choice::VanishingNames => options.compose.is_some(),
        // A scenario that writes addresses into the settings of its services relies on them.
        Choice::MovingAddresses => {
            options.compose.is_some() && !placeholders::has_address(&format!("{options:?}"))
        }
        _ => true,
    }
}

/// Each four seeds in a row have the exact share, so that a short search misses no choice.
fn is_drawn(choice: Choice, seed: u64) -> bool {
    choice.stream(seed / 4).choose(&[0, 1, 2, 3], share(choice)).contains(&(seed % 4))
}

/// The rules of the disk and the choices of a seed, by their names in scenario files.
pub(crate) fn names(options: &Options, seed: u64) -> Vec<String> {
    let mut all = vec![format!("{:?}", options.disk_rules(seed)).to_ascii_lowercase()];
    all.extend(
        Choices::new(seed, options, Machines::Drawn)
            .chosen
            .iter()
            .map(|choice| choice.name().to_owned()),
    );
    all
}

impl Choices {
    /// To leave some out changes nothing else that the seed draws.
    pub(crate) fn new(seed: u64, options: &Options, machines: Machines) -> Choices {
        let is_never = |choice: &Choice| {
            options.never.iter().any(|name| name == "all" || name == choice.name())
        };
        let mut chosen = Choice::ALL.to_vec();
        let seed = options.choices_of_seed.unwrap_or(seed);
        chosen.retain(|choice| {
            is_drawn(*choice, seed)
                && !is_never(choice)
                && machines == Machines::Drawn
                && applies(*choice, options)
        });
        Choices { chosen, ..Choices::default() }
    }

    pub(crate) fn has(&self, choice: Choice) -> bool {
        self.chosen.contains(&choice)
    }

    /// The answer to a packet for a killed machine. Only the packets of services name their addresses.
    pub(crate) fn answer_after_kill(&mut self, packet: &Packet) -> Option<Packet> {
        if self.has(Choice::VanishingNames) && packet.route().is_some() {
            self.taken.insert(Choice::VanishingNames);
            return None;
        }
        self.incarnations.answer(packet)
    }

    /// A server that exits after this may have failed at its first request, and not at its settings.
    pub(crate) fn has_cut_a_message(&self) -> bool {
        [Choice::SmallSegments, Choice::SmallBuffers, Choice::ShortReads]
            .iter()
            .any(|choice| self.taken.contains(choice))
    }

    /// Clients and tests are not under test. They get only what changes the input of servers.
    pub(crate) fn of_machine(&self, is_under_test: bool) -> Vec<Choice> {
        self.chosen
            .iter()
            .copied()
            .filter(|choice| is_under_test || *choice == Choice::SmallSegments)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::spec::options::check_never as check;

    fn never(name: &str) -> Options {
        let compose = serde_json::from_str("\"compose.yaml\"").unwrap();
        Options { never: vec![name.into()], compose, ..Options::default() }
    }

    #[test]
    fn only_the_placeholder_for_an_address_keeps_addresses_from_moving() {
        for (text, moves) in
            [("{ip}:80", false), ("{each:{ip}}", false), ("echo ${ip}", true), ("{{ip}}", true)]
        {
            let mut options = never("");
            options.values.insert("peer".into(), text.into());
            assert_eq!(applies(Choice::MovingAddresses, &options), moves, "{text}");
        }
    }

    #[test]
    fn leaving_out_a_choice_keeps_the_others() {
        for choice in Choice::ALL {
            let mut count = 0;
            for seed in 0..4 {
                let mut others = Choices::new(seed, &never(""), Machines::Drawn).chosen;
                count += usize::from(others.contains(choice));
                others.retain(|it| it != choice);
                assert_eq!(
                    Choices::new(seed, &never(choice.name()), Machines::Drawn).chosen,
                    others
                );
                assert_eq!(Choices::new(seed, &never("all"), Machines::Drawn).chosen, []);
            }
            assert_eq!(count, share(*choice));
        }
    }

    #[test]
    fn an_unknown_name_gets_the_known_ones() {
        assert!(check(&never("short-read")).is_err_and(|why| why.contains("\"short-reads\"")));
        assert_eq!(check(&never("all")).and(check(&never("time-wait"))), Ok(()));
    }
}
