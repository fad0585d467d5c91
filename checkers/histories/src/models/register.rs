//! Registers with read, write, compare-and-set and append. An append extends a text or a list.

use super::{Finding, Task};
use crate::history::{Operation, Status, Verb};
use crate::value::Value;
use crate::{Error, search};
use checkers::client::Silent;
use checkers::model::{Access, Act, ListAct, Model, Quotient};
use serde::Serialize;
use sim_core::Service;
use sim_core::history::Operation as Typed;
use std::fmt;
use std::rc::Rc;

/// Translates the operations for the search, which judges them.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;
    let initial = &task.options.initial;
    let forms = Form::of_keys(task);
    let ignores_nil = keys_that_ignore_nil(task, forms.len());

    let mut operations = Vec::with_capacity(all.len());
    let mut has_result = false;
    for operation in all {
        if !task.spend(0) {
            return Ok(Finding::undecided(""));
        }

        let key = operation.key as usize;
        let (action, reply) = act(operation, forms[key])?;
        let op = Op { key: operation.key, starts_empty: initial.is_nil(), action };

        // Leave out the reply of an ignored read of nil, so that it counts as a read with an unknown result.
        let reads_nil = operation.is_ok() && reply == Reply::Holds(Content::Empty);
        let reply = if reads_nil && ignores_nil[key] {
            let note = "ignored a read of nil, as Knossos does, because --initial is set";
            task.notes.borrow_mut().add(note, operation.end_line);
            None
        } else {
            has_result |= operation.observes();
            Some(reply)
        };
        operations.push(search::typed(operation, op, reply));
    }

    if !has_result {
        return Ok(Finding::nothing_to_judge());
    }

    // Interpret the initial value like the values of the first key, unless it is a list in a key-value store.
    let starts_as_list = matches!(initial, Value::List(_)) && task.model == crate::Model::Kv;
    let form = if starts_as_list { Form::Lists } else { forms[0] };
    Ok(search::order(task, &form.content(initial), &operations))
}

/// Says for each key whether its reads of nil are ignored. Jepsen's clients report a read without a result as nil, and
/// Knossos accepts it in any state.
fn keys_that_ignore_nil(task: &Task<'_>, keys: usize) -> Vec<bool> {
    let by_default = !task.options.initial.is_nil()
        && task.history.format.starts_with("jepsen")
        && task.model != crate::Model::Kv;
    let mut ignores_nil = vec![by_default; keys];

    // Take nil seriously for a key that an operation can set to nil.
    for operation in &task.history.operations {
        let writes_nil = operation.verb == Verb::Write && operation.value.is_nil();
        if writes_nil || operation.verb == Verb::Delete {
            ignores_nil[operation.key as usize] = false;
        }
    }
    ignores_nil
}

fn act(operation: &Operation, form: Form) -> Result<(Action, Reply), Error> {
    let content = || form.content(&operation.value);
    Ok(match (operation.verb, operation.value.items()) {
        (Verb::Read, _) => (Action::Read, Reply::Holds(content())),
        (Verb::Write, _) => (Action::Write(content()), Reply::Done),
        (Verb::Delete, _) => (Action::Write(Content::Empty), Reply::Done),
        (Verb::Append, _) => (Action::Append(content(), form == Form::Texts), Reply::Done),
        (_, [old, new]) => {
            let action = Action::Cas(Box::new([form.content(old), form.content(new)]));
            (action, Reply::Swapped(operation.status != Status::Mismatch))
        }
        _ => return Err(operation.expected("[expected new] for a cas")),
    })
}

/// What a register holds.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// Values that are only compared.
    Whole,
    /// Texts. Nil is the empty text.
    Texts,
    /// Lists. Nil is the empty list, and any other value is a list of one.
    Lists,
}

impl Form {
    /// The form of each key. Only appends and lists decide it, so a key may hold a number and later a text.
    fn of_keys(task: &Task<'_>) -> Vec<Form> {
        let is_kv = task.model == crate::Model::Kv;
        let mut forms =
            vec![if is_kv { Form::Texts } else { Form::Whole }; task.history.keys.values.len()];
        for operation in
            task.history.operations.iter().filter(|operation| is_kv && operation.verb != Verb::Cas)
        {
            let is_text = matches!(operation.value, Value::Nil | Value::Text(_));
            let is_list = matches!(operation.value, Value::List(_))
                || matches!(task.options.initial, Value::List(_));
            if is_list || (operation.verb == Verb::Append && !is_text) {
                forms[operation.key as usize] = Form::Lists;
            }
        }
        forms
    }

    fn content(self, value: &Value) -> Content {
        match (self, value) {
            (_, Value::Nil) => Content::Empty,
            (_, Value::Int(number @ 0..)) => Content::Number(*number as u64),
            (Form::Texts, Value::Text(text)) if text.is_empty() => Content::Empty,
            (Form::Lists, Value::List(items)) => Content::of(items),
            _ => Content::of(std::slice::from_ref(value)),
        }
    }
}

/// The state of one register. Each value has exactly one representation.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum Content {
    #[default]
    Empty,
    Number(u64),
    /// At least two numbers.
    Numbers(Rc<Vec<u64>>),
    Text(Rc<String>),
    /// Values of which at least one is no natural number, but not a single text.
    Values(Rc<Vec<Value>>),
    /// Any content that no operation sees, whatever is appended.
    Unseen,
}

impl Content {
    fn of(items: &[Value]) -> Content {
        let numbers = items.iter().map(|item| u64::try_from(item.int()?).ok());
        match numbers.collect::<Option<Vec<u64>>>() {
            None => match items {
                [Value::Text(text)] => Content::Text(Rc::new(text.to_string())),
                _ => Content::Values(Rc::new(items.into())),
            },
            Some(numbers) => match numbers[..] {
                [] => Content::Empty,
                [number] => Content::Number(number),
                _ => Content::Numbers(Rc::new(numbers)),
            },
        }
    }

    fn numbers(&self) -> Option<&[u64]> {
        match self {
            Content::Empty => Some(&[]),
            Content::Number(number) => Some(std::slice::from_ref(number)),
            Content::Numbers(numbers) => Some(numbers),
            _ => None,
        }
    }

    fn values(&self) -> Vec<Value> {
        match self {
            Content::Values(values) => values.to_vec(),
            Content::Text(text) => vec![text.as_str().into()],
            _ => self
                .numbers()
                .into_iter()
                .flatten()
                .map(|number| Value::Int(*number as i64))
                .collect(),
        }
    }

    fn appended(&self, end: &Content, joins_texts: bool) -> Content {
        match (self, end) {
            (Content::Unseen, _) | (_, Content::Empty) => self.clone(),
            (Content::Empty, _) => end.clone(),
            (Content::Text(start), Content::Text(end)) if joins_texts => {
                Content::Text(Rc::new([start.as_str(), end].concat()))
            }
            _ => match (self.numbers(), end.numbers()) {
                (Some(start), Some(end)) => Content::Numbers(Rc::new([start, end].concat())),
                _ => Content::of(&[self.values(), end.values()].concat()),
            },
        }
    }

    /// Whether appends can turn it into one of these sorted contents. In doubt, they can.
    fn leads_to(&self, seen: &[Content]) -> bool {
        let next = |from: &Content| seen.get(seen.partition_point(|other| other < from));
        match (self, next(self)) {
            (Content::Empty, _) => true,
            (Content::Text(start), Some(Content::Text(text)))
                if text.starts_with(start.as_str()) =>
            {
                true
            }
            (Content::Values(start), Some(Content::Values(values))) => values.starts_with(start),
            _ if matches!(seen.last(), Some(Content::Values(_))) => true,
            (Content::Numbers(start), Some(Content::Numbers(numbers))) => {
                numbers.starts_with(start)
            }
            (Content::Number(number), next) => {
                next == Some(self) || Content::Numbers(Rc::new(vec![*number])).leads_to(seen)
            }
            _ => false,
        }
    }
}

impl fmt::Display for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.values().as_slice() {
            [] => f.write_str("nil"),
            [value] => value.fmt(f),
            values => Value::List(values.into()).fmt(f),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Op {
    key: u32,
    /// Whether the register has no initial value. The rules that explain conflicts in lists assume this.
    starts_empty: bool,
    action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Action {
    Read,
    Write(Content),
    /// The end, and whether two texts become one.
    Append(Content, bool),
    /// The expected content and the new one.
    Cas(Box<[Content; 2]>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Reply {
    Holds(Content),
    Done,
    Swapped(bool),
}

/// The searches keep one state for each key, so `apply` ignores the key.
impl Service for Content {
    type Op = Op;
    type Reply = Reply;
    type Client = Silent<Content>;

    fn apply(&mut self, op: &Op) -> Reply {
        let (next, reply) = match &op.action {
            Action::Read => return Reply::Holds(self.clone()),
            Action::Cas(pair) if *self != pair[0] => return Reply::Swapped(false),
            Action::Cas(pair) => (pair[1].clone(), Reply::Swapped(true)),
            Action::Write(content) => (content.clone(), Reply::Done),
            Action::Append(end, joins_texts) => (self.appended(end, *joins_texts), Reply::Done),
        };
        *self = next;
        reply
    }

    fn key(op: &Op) -> u64 {
        op.key.into()
    }

    fn is_read(op: &Op) -> bool {
        matches!(op.action, Action::Read)
    }

    fn show_op(op: &Op) -> String {
        match &op.action {
            Action::Read => "read".into(),
            Action::Write(content) => format!("write of {content}"),
            Action::Append(content, _) => format!("append of {content}"),
            Action::Cas(pair) => format!("cas from {} to {}", pair[0], pair[1]),
        }
    }

    fn show_reply(reply: &Reply) -> String {
        match reply {
            Reply::Holds(content) => content.to_string(),
            Reply::Done | Reply::Swapped(true) => "ok".into(),
            Reply::Swapped(false) => "a mismatch".into(),
        }
    }
}

impl Model for Content {
    fn cite(operation: &Typed<Self>) -> String {
        format!("the {} (line {})", Self::show_op(&operation.op), operation.id.number)
    }

    fn access(op: &Op) -> Access<Reply> {
        match &op.action {
            Action::Read => Access::Read,
            Action::Write(content) => Access::Write(Reply::Holds(content.clone())),
            Action::Cas(pair) => Access::MayWrite(Reply::Holds(pair[1].clone())),
            Action::Append(..) => Access::Other,
        }
    }

    fn inert(act: Act<'_, Self>) -> bool {
        Self::is_read(act.op) || matches!(act.reply, Some(Reply::Swapped(false)))
    }

    fn list(act: Act<'_, Self>) -> Option<ListAct<'_>> {
        let number = |content: &Content| match content {
            Content::Number(number) if act.op.starts_empty => Some(*number),
            _ => None,
        };
        let mut list = ListAct::default();
        match (&act.op.action, act.reply) {
            (Action::Read, Some(Reply::Holds(content))) if act.op.starts_empty => {
                list.saw = Some(content.numbers()?)
            }
            (Action::Read, _) => return None,
            (Action::Write(content), _) => list.wrote = Some(number(content)?),
            (Action::Append(content, _), _) => {
                (list.wrote, list.adds) = (Some(number(content)?), true)
            }
            (Action::Cas(pair), Some(Reply::Swapped(false))) => {
                list.denied = Some(number(&pair[1])?)
            }
            (Action::Cas(pair), reply) => {
                list.saw = reply.and(Some(pair[0].numbers()?));
                list.wrote = Some(number(&pair[1])?);
            }
        }
        Some(list)
    }

    /// A content that is no prefix of any that was read or expected can only be overwritten.
    fn quotient(acts: &[Act<'_, Self>]) -> Option<Quotient<Self>> {
        acts.iter().find(|act| matches!(act.op.action, Action::Append(..)))?;
        let seen = acts.iter().filter_map(|act| match (&act.op.action, act.reply) {
            (Action::Cas(pair), _) => Some(pair[0].clone()),
            (_, Some(Reply::Holds(content))) => Some(content.clone()),
            _ => None,
        });
        let mut seen: Vec<Content> = seen.collect();
        seen.sort_unstable();
        Some(Box::new(move |state| if state.leads_to(&seen) { state } else { Content::Unseen }))
    }
}
