//! Delta debugging: finds a small part of a list that still has an effect.

/// Removes parts of a list, and then single items, until no single item can be removed. This is the minimizing
/// algorithm of Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input" (IEEE Transactions on
/// Software Engineering, 2002). `happens` gets only shorter lists, always in the same order.
pub fn ddmin<T: Clone>(items: Vec<T>, happens: impl FnMut(&[T]) -> bool) -> Vec<T> {
    ddmin_in(usize::MAX, items, happens)
}

/// Like [`ddmin`], with a maximum number of parts. The result may still contain items that are not needed, but it is
/// found quickly.
pub fn ddmin_in<T: Clone>(
    max: usize,
    items: Vec<T>,
    mut happens: impl FnMut(&[T]) -> bool,
) -> Vec<T> {
    if items.is_empty() || happens(&[]) {
        return Vec::new();
    }

    let mut kept = items;
    let mut parts = 2;
    while kept.len() > 1 {
        let size = kept.len().div_ceil(parts);

        // At the coarsest level, one half alone may be enough.
        if parts == 2
            && let Some(part) = kept.chunks(size).find(|part| happens(part))
        {
            kept = part.to_vec();
            continue;
        }

        // Otherwise try the list without each of its parts. Later parts go first, because earlier ones rarely depend on
        // them.
        let mut complements = (0..kept.len()).step_by(size).rev().map(|from| {
            let to = (from + size).min(kept.len());
            [&kept[..from], &kept[to..]].concat()
        });

        // After a success, go on with parts of about the same size. After none, halve them.
        match complements.find(|rest| happens(rest)) {
            Some(rest) => {
                kept = rest;
                parts = (parts - 1).max(2);
            }
            None if size == 1 || parts >= max => break,
            None => parts = (parts * 2).min(kept.len()),
        }
    }
    kept
}

/// Removes halves, then quarters, and at last single items, each from the end of the list to its start. It needs fewer
/// attempts than [`ddmin`], because it does not start again after a success. A second call may therefore remove more.
pub(super) fn from_the_end<T: Clone>(
    mut left: Vec<T>,
    mut happens: impl FnMut(&[T]) -> bool,
) -> Vec<T> {
    let mut size = usize::MAX;
    while size > 1 {
        size = size.min(left.len()).div_ceil(2);
        let mut to = left.len();
        while to > 0 {
            let from = to.saturating_sub(size);
            let rest = [&left[..from], &left[to..]].concat();

            // The empty list is tried only once, at the end.
            if (size == 1 || !rest.is_empty()) && happens(&rest) {
                left = rest;
            }
            to = from;
        }
    }
    left
}

#[cfg(test)]
mod tests {
    use super::*;

    fn needs<'a>(needed: &'a [u32], asked: &'a mut u32) -> impl FnMut(&[u32]) -> bool + 'a {
        |list| {
            *asked += 1;
            needed.iter().all(|item| list.contains(item))
        }
    }

    #[test]
    fn what_is_needed_is_left_in_its_order() {
        let items: Vec<u32> = (0..1_000).collect();
        for needed in [&[][..], &[7], &[0, 999], &[1, 2, 3], &[5, 500, 501, 900]] {
            let mut asked = 0;
            assert_eq!(ddmin(items.clone(), needs(needed, &mut asked)), needed);
            assert!(asked < 200, "{asked} for {needed:?}");
            asked = 0;
            assert_eq!(from_the_end(items.clone(), needs(needed, &mut asked)), needed);
            assert!(asked <= 20 * needed.len().max(1) as u32, "{asked} for {needed:?}");
        }
    }

    #[test]
    fn nothing_that_is_left_can_be_taken_away_alone() {
        // Any two of these are enough, but an odd number of them is not.
        let happens = |list: &[u32]| {
            let count = list.iter().filter(|n| **n % 3 == 0).count();
            count >= 2 && list.len() != 5
        };
        let left = ddmin((0..50).collect(), happens);
        assert!(happens(&left));
        for out in 0..left.len() {
            let mut fewer = left.clone();
            fewer.remove(out);
            assert!(!happens(&fewer), "{left:?} without {out}");
        }
    }
}
