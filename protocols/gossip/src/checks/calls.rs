//! Counts the messages of direct mail, anti-entropy and rumours. `convergence` cannot show that one of them has
//! stopped, because the others spread the same updates.

use super::interest::{Coins, Contacts, Interest};
use super::{Inspect, Marks, Nodes, Step, includes, own_update};
use crate::node::{Exchange, Gossip, Message, Record, Rules};
use crate::properties::CALLS_MADE;
use sim_core::context::Target;
use sim_core::{Cause, Effect, Evidence, Invariant, Machine, Span, Time, VecMap, Violation};

/// All nodes run the same code. Only the first ones are followed, so that large clusters stay fast.
const FOLLOWED: Machine = 16;

#[derive(Clone, Copy)]
enum Kind {
    Mail,
    Offer,
    Question,
    Repair,
    Poll,
    Rumour,
    Feedback,
    Thanks,
}

/// The name of each kind. A digest of push-pull is both an offer and a question.
const NAMES: [&str; 8] = [
    "direct mails",
    "digests that push",
    "digests that pull",
    "repairs",
    "requests for rumours",
    "rumours",
    "messages of feedback",
    "reports of a needed rumour",
];

#[derive(Default)]
struct Account {
    /// By kind: the messages that are due, at least and at most, and those that were sent.
    due: [(u64, u64); NAMES.len()],
    sent: [u64; NAMES.len()],
    /// The rounds in which anti-entropy had a reason to call.
    rounds: u64,
    at_round_start: Marks,
    has_data: bool,
    has_timer: bool,
    interest: Interest,
}

#[derive(Default)]
pub struct Calls {
    accounts: VecMap<Machine, Account>,
    coins: Coins,
    messages: u64,
}

fn pushes(exchange: Exchange) -> bool {
    exchange != Exchange::Off && exchange != Exchange::Pull
}

fn pulls(exchange: Exchange) -> bool {
    exchange != Exchange::Off && exchange != Exchange::Push
}

impl Account {
    fn owe(&mut self, kind: Kind, is_due: bool, count: u8) {
        let count = if is_due { count.into() } else { 0 };
        self.owe_between(kind, (count, count));
    }

    fn owe_between(&mut self, kind: Kind, (min, max): (u64, u64)) {
        let due = &mut self.due[kind as usize];
        *due = (due.0 + min, due.1 + max);
    }

    fn compares(&self, rules: &Rules) -> bool {
        pulls(rules.anti_entropy) || pushes(rules.anti_entropy) && self.has_data
    }

    fn on_round(&mut self, contacts: &mut Contacts<'_>) {
        let rules = contacts.rules;
        self.has_timer = false;
        self.rounds += u64::from(self.compares(rules));
        if self.rounds == u64::from(rules.anti_entropy_every) {
            self.rounds = 0;
            self.owe(Kind::Offer, pushes(rules.anti_entropy), rules.fanout);
            self.owe(Kind::Question, pulls(rules.anti_entropy), rules.fanout);
        }
        self.interest.start_round(rules.k);
        self.owe(Kind::Poll, pulls(rules.rumours), rules.fanout);
        if pushes(rules.rumours) {
            self.owe_rumours(rules.fanout, contacts);
        }
    }

    fn owe_rumours(&mut self, peers: u8, contacts: &mut Contacts<'_>) {
        let due = self.interest.pass_on(peers.into(), contacts);
        self.owe_between(Kind::Rumour, due);
    }

    fn on_digest(&mut self, own: &Marks, theirs: &Marks, direction: Exchange, rules: &Rules) {
        let offered = if rules.lockstep { &self.at_round_start } else { own };
        self.owe(Kind::Repair, pulls(direction) && !includes(theirs, offered), 1);
        self.owe(Kind::Question, pushes(direction) && !includes(own, theirs), 1);
    }

    /// Adds the messages that a step makes due.
    fn note_cause<R: Inspect>(&mut self, node: &Gossip<R>, step: &Step<'_, R>, coins: &mut Coins) {
        let rules = &node.rules;
        let keeps = &|marks: &Marks| node.hot_updates().any(|update| update.marks() == *marks);
        let contacts = &mut Contacts { rules, coins, keeps };
        let had_data = self.has_data;
        self.has_data = node.replica != R::default();

        // `news` is an update that the node learns in this step. A node with a disk shows it by a record. For a node
        // without one, its first data is the news.
        let mut news = None;
        let awaits_first_data = !R::DURABLE && !had_data;
        match step.cause {
            // A node mails its own update directly.
            Cause::Boot | Cause::Request(_) => {
                news = own_update(step);
                if news.is_none() && awaits_first_data && self.has_data {
                    news = Some(&node.replica);
                }
                self.owe(Kind::Mail, rules.direct_mail && news.is_some(), 1);
            }

            // A round and a digest make calls and repairs due.
            Cause::Timer(_) => {
                if rules.lockstep {
                    self.at_round_start = node.replica.marks();
                }
                self.on_round(contacts);
            }
            Cause::Message { message: Message::Digest(digest, direction), .. } => {
                self.on_digest(&node.replica.marks(), &R::marks_of(digest), *direction, rules);
            }

            // The remaining messages belong to rumour mongering.
            Cause::Message { message: Message::AnyRumours, .. } => self.owe_rumours(1, contacts),
            Cause::Message { message: Message::Known(digest), .. } => {
                self.interest.on_feedback(&R::marks_of(digest), contacts);
            }
            Cause::Message { message: Message::Needed(digest), .. } => {
                self.interest.on_needed(&R::marks_of(digest));
            }
            Cause::Message { message: Message::Rumour(update), .. } => {
                news = learned(step);
                if news.is_none() && awaits_first_data {
                    news = Some(update);
                }

                // With `known_at_round_start`, an update that the node learned earlier in this round is still needed.
                let is_fresh =
                    || rules.known_at_round_start && self.interest.is_fresh(&update.marks());
                let is_needed = news.is_some() || is_fresh();
                self.owe(Kind::Feedback, rules.feedback && !is_needed, 1);
                self.owe(Kind::Thanks, rules.reset_counter && is_needed, 1);
            }
            _ => {}
        }

        // News becomes a rumour that the node must pass on.
        if rules.rumours != Exchange::Off
            && let Some(news) = news
        {
            self.interest.hear(news.marks(), rules.k);
        }
    }

    fn note_message<R: Inspect>(&mut self, message: &Message<R>) {
        let kind = match message {
            Message::Mail(_) => Kind::Mail,
            Message::Digest(_, direction) => {
                self.sent[Kind::Offer as usize] += u64::from(pushes(*direction));
                self.sent[Kind::Question as usize] += u64::from(pulls(*direction));
                return;
            }
            Message::Repair(_) => Kind::Repair,
            Message::AnyRumours => Kind::Poll,
            Message::Rumour(_) => Kind::Rumour,
            Message::Known(_) => Kind::Feedback,
            Message::Needed(_) => Kind::Thanks,
            Message::Stored => return,
        };
        self.sent[kind as usize] += 1;
    }

    /// Compares the messages with those that were due, and returns their number.
    fn balance(&mut self, rules: &Rules) -> Result<u64, String> {
        let due = std::mem::take(&mut self.due);
        let sent = std::mem::take(&mut self.sent);
        for (kind, name) in NAMES.iter().enumerate() {
            let (min, max) = due[kind];
            let sent = sent[kind];
            let due = sent.clamp(min, max);
            if sent != due {
                return Err(format!("sent {sent} {name} instead of {due}"));
            }
        }

        if !self.has_timer
            && (self.compares(rules) || pulls(rules.rumours) || !self.interest.is_empty())
        {
            return Err("has a reason to call, but plans no round at the right time".into());
        }
        Ok(sent.iter().sum())
    }
}

fn learned<'a, R: Inspect>(step: &Step<'a, R>) -> Option<&'a R> {
    step.effects.iter().find_map(|effect| match effect {
        Effect::Append { record: Record::Learned(news), .. } => Some(news),
        _ => None,
    })
}

/// Whether a timer starts the next round at the right time. In lockstep, it makes up for a round that began late.
fn is_on_time(rules: &Rules, clock: Time, Span(after): Span, ends_round: bool) -> bool {
    let round = rules.round.0;
    let allowed = match (ends_round, rules.lockstep) {
        (true, true) => round / 2..=round + round / 2,
        (true, false) => round..=round,
        (false, _) => 0..=round,
    };
    allowed.contains(&after) && (!rules.lockstep || (clock.0 + after).is_multiple_of(round))
}

impl Calls {
    /// Checks that a node sends exactly the messages that its step makes due.
    #[cold]
    #[inline(never)]
    fn follow<R: Inspect>(&mut self, nodes: &Nodes<R>, step: &Step<'_, R>) -> Result<(), String> {
        let Some(node) = nodes.process(step.machine) else { return Ok(()) };
        let account = self.accounts.entry(step.machine).or_default();
        if matches!(step.cause, Cause::Boot) {
            *account = Account::default();
        }
        account.note_cause(node, step, &mut self.coins);

        // Count what it sends, and note whether it plans its next round.
        let ends_round = matches!(step.cause, Cause::Timer(_));
        for effect in step.effects {
            match effect {
                Effect::Send { to, message } if *to != Target::One(step.node) => {
                    if ends_round
                        && let Message::Digest(digest, _) = message
                        && R::marks_of(digest) != node.replica.marks()
                    {
                        return Err("sent a digest that does not match its data".into());
                    }
                    account.note_message(message);
                }

                // Count the next round as planned only if no timer runs yet. Setting it again would move the round.
                Effect::SetTimer { after, .. } => {
                    let clock = nodes.clock(step.machine, step.at);
                    account.has_timer =
                        !account.has_timer && is_on_time(&node.rules, clock, *after, ends_round);
                }
                _ => {}
            }
        }

        // Messages may still wait for the disk. Compare the counts only when none does.
        if !nodes.waits_for_disk(step.machine) {
            self.messages += account.balance(&node.rules)?;
        }

        // Check the random choices of all nodes to stop spreading a rumour.
        if !self.coins.are_fair(node.rules.k) {
            return Err("and its peers do not lose interest with the probability 1/k".into());
        }
        Ok(())
    }
}

impl<R: Inspect> Invariant<Gossip<R>> for Calls {
    const PROPERTIES: &'static [&'static str] = &[CALLS_MADE.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<R>, step: &Step<'_, R>) -> Result<(), Violation> {
        if step.machine >= FOLLOWED {
            return Ok(());
        }
        self.follow(nodes, step).map_err(|why| CALLS_MADE.violation(format!("{} {why}", step.node)))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == CALLS_MADE.name)
            .then(|| Evidence::new(self.messages, "messages between nodes"))
    }
}
