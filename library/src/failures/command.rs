//! Names files and other words in printed commands.

use std::path::Path;

/// The command that replays a failure file.
pub fn replay_command(program: &str, path: &Path) -> String {
    format!("{program} replay {}", quoted(&path.display().to_string()))
}

/// A path or a name as a shell takes it: in quotes if it needs them.
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "-_./\\:@=+,%~".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_quoted_where_a_shell_needs_it() {
        assert_eq!(quoted("raft/reads@lease"), "raft/reads@lease");
        assert_eq!(quoted("my file"), "'my file'");
        assert_eq!(quoted("it's"), r"'it'\''s'");
    }
}
