//! A user's Bully, written with public names only.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use splitbrain::checks::properties::{
    HIGHEST_LEADS, LEADER_AGAIN, LEADERS_AGREE, NO_LOWER_LEADER, ONE_LEADER, TRUTHFUL_ANSWERS,
};
use splitbrain::checks::{
    Elects, HighestLeads, LeadersAgree, NoLowerLeader, OneLeader, TruthfulAnswers,
};
use splitbrain::{prelude::*, service::Election};

planted_bugs! {
    WaitsForEver "waits-for-ever" [LEADERS_AGREE] [Crash] "After an OK, a node waits without a time limit.", "mine";
    StaysLeader "stays-leader" [LEADER_AGAIN] [Cut] "A leader ignores a higher one.", "mine";
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Options {
    bugs: Vec<Bug>,
    undeclared: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    Election,
    Ok,
    Coordinator,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Node {
    bugs: Bugs,
    leader: Option<NodeId>,
    asks: bool,
}

impl Node {
    fn elect(&mut self, ctx: &mut Context<Self>) {
        (self.leader, self.asks) = (None, true);
        ctx.claim(Fact::Campaigns { epoch: 0 });
        (ctx.id().0 + 1..ctx.nodes()).for_each(|to| ctx.send(NodeId(to), Message::Election));
        ctx.set_timer((), Span::millis(25));
    }
}

impl Process for Node {
    type Message = Message;
    type Timer = ();
    type Record = ();
    type Service = Election;
    type Config = Options;
    const KINDS: &[&str] = &["election", "ok", "coordinator"];
    fn kind(message: &Message) -> usize {
        message.clone() as usize
    }

    fn boot(options: &Options, _: &[()], ctx: &mut Context<Self>) -> Node {
        let mut node = Node { bugs: Bugs::of(&options.bugs), leader: None, asks: false };
        node.elect(ctx);
        node
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if self.asks {
            (self.leader, self.asks) = (Some(ctx.id()), false);
            ctx.claim(Fact::Leads { epoch: 0 });
        }
        if self.leader != Some(ctx.id()) {
            return self.elect(ctx);
        }
        (0..ctx.id().0).for_each(|to| ctx.send(NodeId(to), Message::Coordinator));
        ctx.set_timer((), Span::millis(50));
    }
    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match message {
            Message::Election => ctx.send(from, Message::Ok),
            Message::Ok if self.asks => {
                self.asks = false;
                if self.bugs.on(Bug::WaitsForEver) {
                    ctx.cancel_timer(())
                } else {
                    ctx.set_timer((), Span::millis(150))
                }
            }
            Message::Coordinator
                if self.bugs.on(Bug::StaysLeader) && self.leader == Some(ctx.id()) => {}
            Message::Coordinator if Some(from) >= self.leader => {
                if self.leader != Some(from) {
                    ctx.claim(Fact::Follows { epoch: 0 });
                }
                (self.leader, self.asks) = (Some(from), false);
                ctx.set_timer((), Span::millis(100));
            }
            _ => {}
        }
    }
    fn on_request(&mut self, request: &Request<Election>, ctx: &mut Context<Self>) {
        if let Some(belief) = Election::belief(&request.op, self.leader.map(|node| (node, 0))) {
            ctx.reply(request.id, belief);
        }
    }
}

impl Elects for Node {
    fn leader(&self) -> Option<NodeId> {
        self.leader
    }
    fn settling(&self) -> Span {
        Span::millis(500)
    }
}

impl Protocol for Node {
    type Safety = (LeadersAgree, HighestLeads, NoLowerLeader, OneLeader, TruthfulAnswers);
    fn about() -> &'static str {
        "my Bully"
    }
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let it = Description::<Self>::new()
            .promise(
                &[FaultKind::Crash],
                &[LEADERS_AGREE, HIGHEST_LEADS, NO_LOWER_LEADER, ONE_LEADER, TRUTHFUL_ANSWERS],
            )
            .bugs(|options| &mut options.bugs);
        if options.undeclared { it } else { it.max_delay(Span::millis(12), "") }
    }
}
