//! Values from the memory of nodes, for invariants and deadlines.

use crate::{App, Tokio, kernel, run};
use sim_core::Nodes;
use std::any::{TypeId, type_name};
use std::fmt::Debug;
use std::rc::Rc;

/// Shows a value to invariants and deadlines, which read it with [`Tokio::published`]. It replaces the node's last
/// value of this type, and a crash removes it. Outside a simulation, this does nothing.
pub fn publish<T: 'static>(value: T) {
    if let Ok(node) = kernel::with(|kernel| kernel.id) {
        run::with(|run| run.published.insert((node, TypeId::of::<T>()), Rc::new(value)));
    }
}

impl<A: App> Tokio<A> {
    /// The last value of this type that the node has [published](publish) since its start.
    pub fn published<T: 'static>(&self) -> Option<Rc<T>> {
        let key = (self.id(), TypeId::of::<T>());
        run::with(|run| run.published.get(&key).cloned())?.downcast().ok()
    }
}

/// For a deadline: how the values of this type differ that the live nodes have [published](publish). None if each of
/// them has published one, and all are equal.
pub fn difference<T: PartialEq + Debug + 'static>(
    nodes: &Nodes<Tokio<impl App>>,
) -> Option<String> {
    let mut first = None;
    for (_, node) in nodes.live() {
        let id = node.id();
        let Some(value) = node.published::<T>() else {
            return Some(format!("{id} did not publish a `{}`", type_name::<T>()));
        };
        let (other, expected) = first.get_or_insert((id, value.clone()));
        if value != *expected {
            let [expected, value] = excerpts([format!("{expected:?}"), format!("{value:?}")]);
            return Some(format!(
                "{other} has `{expected}`, but {id} has `{value}`; they did not become equal"
            ));
        }
    }
    None
}

/// The parts of two texts around their first difference.
fn excerpts(texts: [String; 2]) -> [String; 2] {
    const AROUND: usize = 80;
    let same = texts[0].chars().zip(texts[1].chars()).take_while(|(a, b)| a == b).count();
    let skipped = same.saturating_sub(AROUND);
    let dots = |is_cut| if is_cut { "…" } else { "" };
    texts.map(|text| {
        let mut rest = text.chars().skip(skipped);
        let part: String = rest.by_ref().take(2 * AROUND).collect();
        format!("{}{part}{}", dots(skipped > 0), dots(rest.next().is_some()))
    })
}
