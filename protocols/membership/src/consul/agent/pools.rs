//! Runs the members of SWIM inside an agent.

use super::Agent;
use super::message::{Message, Pool, Timer};
use crate::swim::invariants::Member;
use crate::swim::{self, Swim};
use sim_core::{Context, Effect};

impl Pool {
    /// Runs code of SWIM, and marks its messages and timers as those of this pool.
    pub(super) fn run<R>(
        self,
        ctx: &mut Context<Agent>,
        code: impl FnOnce(&mut Context<Swim>) -> R,
    ) -> R {
        ctx.lend(code, |effect| match effect {
            Effect::Send { to, message } => {
                Effect::Send { to, message: Message::Swim(self, message) }
            }
            Effect::SetTimer { timer, after } => {
                Effect::SetTimer { timer: Timer::Swim(self, timer), after }
            }
            Effect::CancelTimer { timer } => {
                Effect::CancelTimer { timer: Timer::Swim(self, timer) }
            }
            _ => unreachable!("SWIM only uses messages and timers"),
        })
    }
}

impl Agent {
    pub(super) fn in_pool(
        &mut self,
        pool: Pool,
        ctx: &mut Context<Self>,
        code: impl FnOnce(&mut Swim, &mut Context<Swim>),
    ) {
        let member = match pool {
            Pool::Lan => Some(&mut self.lan),
            Pool::Wan => self.wan.as_mut(),
        };
        if let Some(member) = member {
            pool.run(ctx, |ctx| code(member, ctx));
        }
    }
}

impl Member for Agent {
    fn swim(&self) -> &Swim {
        &self.lan
    }

    fn swim_message(message: &Message) -> Option<&swim::message::Message> {
        match message {
            Message::Swim(Pool::Lan, message) => Some(message),
            _ => None,
        }
    }
}
