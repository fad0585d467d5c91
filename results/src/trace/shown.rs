//! The states of nodes, in the form that a trace keeps.
//!
//! A trace looks at the state of a node after each of its steps, and the state can contain the whole log. Complete
//! copies would use most of the memory of a long run, but readers only look at the end of each list. Therefore only
//! the latest state of each machine is kept in full, to detect changes. All others are abridged.

/// The latest state of each machine, with its revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Shown(Vec<(Option<u64>, String)>);

impl Shown {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The abridged state of a machine after a step; none if it has not changed.
    pub(crate) fn another(
        &mut self,
        machine: u32,
        revision: Option<u64>,
        text: impl FnOnce() -> String,
    ) -> Option<String> {
        let machine = machine as usize;
        if self.0.len() <= machine {
            self.0.resize(machine + 1, (None, String::new()));
        }
        let (known, before) = &mut self.0[machine];
        if revision.is_some() && revision == *known {
            return None;
        }
        *known = revision;

        let now = text();
        if *before == now {
            return None;
        }
        let short = abridged(&now);
        *before = now;
        Some(short)
    }
}

/// Number of parts of a list that are kept.
const PARTS: usize = 5;

/// Reduces long lists in brackets, such as logs, to their last parts, and writes how many are missing.
fn abridged(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    // For each open list: where it starts in the output, and where each of its parts starts.
    let mut open: Vec<(usize, Vec<usize>)> = Vec::new();

    // Text is copied only at the edges of lists and parts. `copied` is where the last copy ended.
    let mut copied = 0;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'[' => {
                out.push_str(&text[copied..=at]);
                copied = at + 1;
                open.push((out.len(), vec![out.len()]));
            }

            // At the end of a long list, replace its first parts in the output by their number.
            b']' => {
                out.push_str(&text[copied..at]);
                copied = at;
                // A protocol may have abridged the list itself, which is faster.
                let is_abridged = |parts: &[usize]| out[..parts[1]].ends_with(" more, ");
                if let Some((start, parts)) = open.pop()
                    && parts.len() > PARTS
                    && !is_abridged(&parts)
                {
                    let left = parts.len() - PARTS;
                    out.replace_range(start..parts[left], &format!("{left} more, "));
                }
            }

            // A comma with a space starts the next part of the innermost list.
            b' ' if text[..at].ends_with(',') => {
                if let Some((_, parts)) = open.last_mut() {
                    out.push_str(&text[copied..=at]);
                    copied = at + 1;
                    parts.push(out.len());
                }
            }
            _ => {}
        }
    }

    out.push_str(&text[copied..]);
    out.shrink_to_fit();
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_are_reduced_to_their_end() {
        let list =
            |from: u32, to: u32| (from..=to).map(|n| n.to_string()).collect::<Vec<_>>().join(", ");
        assert_eq!(abridged(&format!("log [{}]", list(1, 5))), format!("log [{}]", list(1, 5)));
        let long = format!("log [{}], commit 3", list(1, 100));
        assert_eq!(abridged(&long), format!("log [95 more, {}], commit 3", list(96, 100)));
        let nested = format!("a [[{}], 2], b [1", list(1, 6));
        assert_eq!(abridged(&nested), format!("a [[1 more, {}], 2], b [1", list(2, 6)));
    }
}
