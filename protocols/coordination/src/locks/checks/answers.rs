//! `key-rules`: each Redis server answers as the specification of a key with an expiry requires.
//!
//! The check follows all states that the key can have. There are several after a crash with unanswered commands, and
//! while the time of the expiry is not known.

use crate::locks::key::{Command, Owner, Reply};
use crate::locks::service::{Kind, Lock, Op};
use crate::locks::specification::{next_owner, next_owner_nx};
use crate::properties::KEY_RULES;
use sim_core::fault::FaultKind;
use sim_core::{
    Answer, Cause, Effect, Evidence, FaultStep, Invariant, NodeId, Nodes, Process, RequestId, Span,
    Step, Time, VecMap, Violation,
};
use std::collections::VecDeque;

/// A server with one key.
pub trait KeyServer: Process<Service = Lock<Self::Kind>> {
    type Kind: Kind;
    /// The owner and the expiry. The check uses them only after the key was copied from elsewhere.
    fn holder(&self) -> Option<(Owner, Span)>;
    /// The option `owner-retakes`.
    fn owner_retakes(config: &Self::Config) -> bool;
    /// Whether the key must survive a crash.
    fn is_durable(&self) -> bool;
    /// Whether the key is a copy of the one in this message.
    fn has_copied(&self, _message: &Self::Message) -> bool {
        false
    }
    /// If the server sends its answers later and in another order: the answer to the command that it has just got.
    fn withheld(&self) -> Option<Answer<Reply>> {
        None
    }
}

/// The owner, the expiry, and the end by the server's wall clock, if it is known.
type State = Option<(Owner, Span, Option<Time>)>;

enum Event {
    Command(Command, Time),
    Copy(State),
    ClockJump,
}

struct Server {
    states: Vec<State>,
    /// Answers can wait for the disk. They keep their order.
    waiting: VecDeque<Event>,
    last_jump: Option<Time>,
    owner_retakes: bool,
    /// The withheld answers, which were already checked.
    unsent: Vec<(RequestId, Answer<Reply>)>,
}

impl Default for Server {
    fn default() -> Self {
        Server {
            states: vec![None],
            waiting: VecDeque::new(),
            last_jump: None,
            owner_retakes: true,
            unsent: Vec::new(),
        }
    }
}

impl Server {
    /// Handles the events before the next command, and returns this command.
    fn next_command(&mut self) -> Option<(Command, Time)> {
        loop {
            match self.waiting.pop_front()? {
                Event::Command(command, at) => return Some((command, at)),
                Event::Copy(state) => self.states = vec![state],
                Event::ClockJump => self.states.iter_mut().flatten().for_each(|held| held.2 = None),
            }
        }
    }

    /// The states after a command with this answer.
    fn after(&self, (command, now): (Command, Time), agrees: bool) -> Vec<State> {
        let mut states = Vec::new();
        for &state in &self.states {
            // If the end of the key is not known, it may have expired or not.
            let has_ended = state.and_then(|(.., end)| end).map(|end| now >= end);
            let may_remain = has_ended != Some(true);
            let may_expire = has_ended != Some(false);

            for state in may_remain.then_some(state).into_iter().chain(may_expire.then_some(None)) {
                let expiry = match (state, command) {
                    (Some((_, expiry, _)), _) | (None, Command::Take(_, expiry)) => expiry,
                    _ => Span::ZERO,
                };
                let rule = if self.owner_retakes { next_owner } else { next_owner_nx };
                let next = rule(state.map(|(owner, ..)| owner), command);
                let state = next
                    .map_or(state, |next| next.map(|owner| (owner, expiry, Some(now + expiry))));
                if next.is_ok() == agrees && !states.contains(&state) {
                    states.push(state);
                }
            }
        }
        states
    }

    fn restart(&mut self, is_durable: bool, stored: State) {
        while let Some(command) = self.next_command() {
            let mut new = self.after(command, true);
            new.retain(|state| !self.states.contains(state));
            self.states.append(&mut new);
        }
        // An expiry is not stored, so a clock that went back can undo it.
        if self.last_jump.is_some() {
            self.states.push(stored);
        }
        if !is_durable {
            self.states = vec![None];
        }
    }

    fn answer(&mut self, answer: &Answer<Reply>) -> Option<String> {
        let (Some(command), Answer::Done(reply)) = (self.next_command(), answer) else {
            return None;
        };
        let agrees = *reply != Reply::No;
        let states = self.after(command, agrees);
        let before = *std::mem::replace(&mut self.states, states).first()?;
        self.states.is_empty().then(|| {
            let key = match before.filter(|(.., end)| end.is_none_or(|end| command.1 < end)) {
                Some(((client, attempt), ..)) => format!("belonged to {client}.{attempt}"),
                None => "was free".to_owned(),
            };
            let verb = if agrees { "agreed" } else { "refused" };
            format!("{verb} to {}, although the lock {key}", command.0)
        })
    }

    /// A server may only send the answer that it has withheld, or say that the result is unknown.
    fn send_withheld(&mut self, id: RequestId, answer: &Answer<Reply>) -> Option<String> {
        let fits = |withheld: &Answer<Reply>| match answer {
            Answer::Done(_) => withheld == answer,
            Answer::Expired => matches!(withheld, Answer::Done(Reply::Yes(_))),
            Answer::Refused(_) => matches!(withheld, Answer::Refused(_)),
        };
        let index = self.unsent.iter().position(|(known, withheld)| *known == id && fits(withheld));
        let sent = index.map(|index| self.unsent.remove(index));
        sent.is_none().then(|| {
            format!("sent {} an answer that differs from the result of its command", id.client)
        })
    }
}

/// The check of all servers.
#[derive(Default)]
pub struct Answers {
    servers: VecMap<NodeId, Server>,
    count: u64,
}

impl<P: KeyServer> Invariant<P> for Answers {
    const PROPERTIES: &'static [&'static str] = &[KEY_RULES.name];

    /// Queues the events that change a server's key, and compares its answers with the specification.
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        let Some(process) = nodes.process(step.machine) else { return Ok(()) };
        let server = self.servers.entry(step.node).or_default();
        let copy = process.holder().map(|(owner, expiry)| (owner, expiry, None));

        // Queue a jump of the clock both before and after the command of this step, because their order is not known:
        // a fault that waits for an effect is shown before the step, but occurs after the node has read its clock.
        let clock_jumps = server.last_jump == Some(step.at);
        if clock_jumps {
            server.waiting.push_back(Event::ClockJump);
        }

        // Queue what the cause of the step does to the key.
        let withheld = process.withheld();
        let mut wrong = None;
        match step.cause {
            Cause::Boot => {
                server.owner_retakes = P::owner_retakes(nodes.config());
                server.unsent.clear();
                server.restart(process.is_durable(), copy);
            }
            Cause::Message { message, .. } if process.has_copied(message) => {
                server.waiting.push_back(Event::Copy(copy))
            }
            Cause::Request(request) => {
                if let Op::Lock(command) = request.op {
                    let wall = nodes.wall_clock(step.machine, step.at);
                    server.waiting.push_back(Event::Command(command, wall));
                    // A server that withholds its answer has already decided it, so judge it here.
                    if let Some(answer) = &withheld {
                        wrong = server.answer(answer);
                        server.unsent.push((request.id, answer.clone()));
                    }
                }
            }
            _ => {}
        }
        if clock_jumps {
            server.waiting.push_back(Event::ClockJump);
        }

        // Judge the answers that the server sends, and keep the first mistake.
        for effect in step.effects {
            let Effect::Reply { id, answer } = effect else { continue };
            self.count += u64::from(matches!(answer, Answer::Done(_)));
            let mistake = match withheld {
                Some(_) => server.send_withheld(*id, answer),
                None => server.answer(answer),
            };
            wrong = wrong.or(mistake);
        }

        // Drop the commands that are left. Unless its answers wait for the disk, the server has ignored them.
        if !nodes.waits_for_disk(step.machine) {
            while server.next_command().is_some() {}
        }

        match wrong {
            Some(mistake) => Err(KEY_RULES.violation(format!("{} {mistake}", step.node))),
            None => Ok(()),
        }
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        for node in step.hit.iter().filter(|_| step.kind == FaultKind::ClockJump) {
            self.servers.entry(*node).or_default().last_jump = Some(step.at);
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == KEY_RULES.name).then(|| Evidence::new(self.count, "server responses"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_withheld_answer_must_not_change() {
        let id = RequestId { client: NodeId::client(0), number: 1 };
        let mut server =
            Server { unsent: vec![(id, Answer::Done(Reply::No))], ..Server::default() };
        for (answer, is_right) in [
            (Answer::Done(Reply::Yes(1)), false),
            (Answer::Expired, false),
            (Answer::Done(Reply::No), true),
            (Answer::Done(Reply::No), false),
        ] {
            assert_eq!(server.send_withheld(id, &answer).is_none(), is_right, "{answer:?}");
        }
    }
}
