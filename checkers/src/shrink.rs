//! Reduces the operations that show a violation.

/// Removes ever smaller chunks of the items, as long as the rest still fails. Each remaining item is then needed,
/// unless `fails` has ended the search by returning None.
pub fn shrink(
    mut items: Vec<usize>,
    fails: &mut dyn FnMut(&[usize]) -> Option<bool>,
) -> Vec<usize> {
    let mut size = items.len();
    while size > 0 {
        for from in (0..items.len()).step_by(size).rev() {
            let fewer = [&items[..from], &items[items.len().min(from + size)..]].concat();
            match fails(&fewer) {
                Some(true) => items = fewer,
                Some(false) => {}
                None => return items,
            }
        }
        size = if size == 1 { 0 } else { size.min(items.len()).div_ceil(2) };
    }
    items
}
