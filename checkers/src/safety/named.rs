//! Names values in reasons. Facts report values as hashes; where a node still has the value, a reason shows it.

/// The reason with each hash replaced by the value that it stands for, in backticks. A hash stays if `find` does not
/// know its value.
pub fn named(why: &str, mut find: impl FnMut(u64) -> Option<String>) -> String {
    let is_part = |c: char| c.is_ascii_alphanumeric();
    let mut out = String::with_capacity(why.len());
    let mut rest = why;
    while let Some(start) = rest.find(is_part) {
        let (before, tail) = rest.split_at(start);
        let end = tail.find(|c| !is_part(c)).unwrap_or(tail.len());
        let (word, tail) = tail.split_at(end);
        out.push_str(before);

        // A hash is a word of 16 hexadecimal digits.
        let hash = (word.len() == 16).then(|| u64::from_str_radix(word, 16).ok()).flatten();
        match hash.and_then(&mut find) {
            Some(value) => out.push_str(&format!("`{value}`")),
            None => out.push_str(word),
        }
        rest = tail;
    }
    out + rest
}

#[cfg(test)]
mod tests {
    use super::named;

    #[test]
    fn only_known_hashes_are_replaced() {
        let why = "n3 decided 000000000000000c for slot 2, but n1 had decided 000000000000000d";
        let told = named(why, |hash| (hash == 12).then(|| "put x 1".to_owned()));
        assert_eq!(told, "n3 decided `put x 1` for slot 2, but n1 had decided 000000000000000d");
    }
}
