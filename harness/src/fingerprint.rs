//! Fingerprints: how one kind of failure is distinguished from another.

use sim_core::drive::replay::Fold;
use sim_core::stored_text;
use std::hash::Hasher;

/// Fingerprints of sentences that were reworded since users stored failures: property, fingerprint of today's sentence,
/// and the fingerprint that the failure keeps. Names of files and stored campaigns contain them. CONTRIBUTING.md says
/// how to add lines.
const REWORDED: &str = include_str!("fingerprints.txt");

/// The fingerprint of a violation. It depends on the property and on the words of the reason, but not on numbers,
/// names of nodes and circumstances. For a history that no order explains, only the first operation counts, and for an
/// anomaly only its name. If a real program has exited, its exit code and its last errors count, too. If it has
/// crashed, the place counts.
pub fn fingerprint(property: &str, why: &str) -> String {
    let general = of_sentence(property, &stored_text::statement(property, why));
    with_exit(general, property, why)
}

/// Adds the end of a real program to the fingerprint of a sentence.
fn with_exit(general: String, property: &str, why: &str) -> String {
    let crash = || stored_text::crash_in(why);
    let Some((code, lines)) = stored_text::exit_in(why).or_else(crash) else { return general };
    let mut words = vec![general, code.to_owned()];
    for line in lines {
        let all = line.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '-');
        words.extend(all.filter(|word| !may_be_id(word)).map(str::to_owned));
    }
    words.dedup();
    format!("{:06x}", hash_of(property, &words, false) >> 40)
}

fn may_be_id(word: &str) -> bool {
    // Random letters change their case more often than a name such as `KeyError`.
    let humps = word
        .as_bytes()
        .windows(2)
        .filter(|two| two[0].is_ascii_lowercase() && two[1].is_ascii_uppercase())
        .count();
    humps > 0 && word.contains('_')
        || humps > 1 && humps * 6 >= word.len()
        || word.len() < 2
        || word.bytes().any(|byte| byte.is_ascii_digit())
        || word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn of_sentence(property: &str, why: &str) -> String {
    let (words, is_cut) = stored_text::general_words(property, why);
    let today = format!("{:06x}", hash_of(property, &words, is_cut) >> 40);
    kept(property, &today).map_or(today, str::to_owned)
}

/// Stored fingerprints depend on this hash, so it must never change. Each text ends with a byte that no text contains.
fn hash_of(property: &str, words: &[String], is_cut: bool) -> u64 {
    let mut fold = Fold::from(1);
    let text = |text: &str, fold: &mut Fold| {
        fold.write(text.as_bytes());
        fold.write_u8(0xff);
    };
    text(property, &mut fold);
    fold.write_usize(words.len());
    words.iter().for_each(|word| text(word, &mut fold));
    fold.write_u8(is_cut.into());
    fold.finish()
}

/// The fingerprint that a failure had before its sentence was reworded.
fn kept(property: &str, today: &str) -> Option<&'static str> {
    REWORDED.lines().find_map(|line| {
        let mut fields = line.split(' ');
        (fields.next() == Some(property) && fields.next() == Some(today))
            .then(|| fields.next())
            .flatten()
    })
}

#[cfg(test)]
mod tests {
    use super::fingerprint;

    #[test]
    fn a_fingerprint_ignores_numbers_and_names() {
        let same = [
            ("live-again", "nothing within 6s after all", "nothing within 6.3s after all"),
            ("live-again", "nothing within 6s after all", "nothing within 500ms after all"),
            ("live-again", "nothing within 6s", "nothing within 6s; likely cause: a slow disk"),
            (
                "leaders-agree",
                "n1 leads, but n2 leads, long after the last fault or restart",
                "n1 leads, but n2 leads, while fault 1 (cut) has lasted for 2s",
            ),
            ("final-reads", "n1 hung", "n1 hung\n`thread \"main\" (7) waits in pause()`"),
            ("live-again", "nothing within 6s", "nothing within 6s\n→ The last error: none"),
            ("duties", "n1 did not vote", "n1 did not vote\nExpected: yes\nActual: no"),
            ("monotonicity", "n1 went from 7 to 4", "n12 went from 19 to 3"),
            ("agreement", "n2 decides c75b22d79f7c2527", "n4 decides 1edda248dfa24904"),
            ("linearizable", "c1's get x returned 1 5 7, but", "c2's get x returned nil, but"),
            (
                "linearizable",
                "c1's get x returned 1, which no order allows after c2's put x 3 = done",
                "c4's get x returned 1 2, which no order of it and 9 other operations allows",
            ),
            ("serializable", "lost update: T1 read 3", "lost update: T4 wrote 3, which T2 read"),
        ];
        for (property, one, other) in same {
            assert_eq!(fingerprint(property, one), fingerprint(property, other), "{one}; {other}");
        }
        let different = [
            ("monotonicity", "n1 went from 7 to 4", "n1 went back"),
            ("linearizable", "c1's get x returned 1", "c1's get x returned 1, which no order"),
            ("serializable", "lost update: T1 read 3", "dirty read: T1 read 3"),
        ];
        for (property, one, other) in different {
            assert_ne!(fingerprint(property, one), fingerprint(property, other), "{one}; {other}");
        }
        assert_ne!(fingerprint("one", "why"), fingerprint("other", "why"));
    }

    #[test]
    fn the_code_and_the_last_errors_of_an_exit_count() {
        let why = |code: u8, lines: &str| {
            format!("a test exited with code {code}. Its output:\n`{}`", lines.replace('|', "`\n`"))
        };
        let of = |code, lines| fingerprint("finally", &why(code, lines));
        assert_eq!(of(1, "hello|order 7 (ab-c3f) is missing"), of(1, "order 12 (beef) is missing"));
        assert_eq!(of(1, "no req_eAycTae"), of(1, "no xKqTweRbA"));
        assert_ne!(of(1, "order lost|1 test failed"), of(1, "charged twice|1 test failed"));
        assert_ne!(of(1, "no order"), of(7, "no order"));
        assert_ne!(of(1, "no order"), of(1, "no connection"));
        assert_ne!(of(1, "KeyError|FAILED (errors=1)"), of(1, "OSError|FAILED (errors=1)"));
        assert_ne!(
            of(1, "--- FAIL: TestPay|FAIL|FAIL shop"),
            of(1, "--- FAIL: TestBuy|FAIL|FAIL shop")
        );
    }

    #[test]
    fn two_assertions_and_two_wild_pointers_stay_apart() {
        let of = |signal, line, place| {
            let why = format!(
                "n1 crashed (it got the signal {signal}). Its output:\n`{line}`\n\
                 `thread \"a\" (7) got {signal} in vote ({place}) < main (a.c:9)`"
            );
            fingerprint("no-panic", &why)
        };

        assert_ne!(of("SIGABRT", "term > 0", "a.c:3"), of("SIGABRT", "index > 0", "a.c:3"));
        assert_eq!(of("SIGABRT", "term > 0", "a.c:3"), of("SIGABRT", "term > 7", "a.c:3"));
        assert_ne!(of("SIGSEGV", "ready", "a.c:3"), of("SIGSEGV", "ready", "a.c:4"));
        assert_eq!(of("SIGSEGV", "ready", "a.c:3"), of("SIGSEGV", "elected", "a.c:3"));
    }

    #[test]
    fn reworded_sentences_keep_their_fingerprint() {
        let lost = "n4 restarted and lost its vote for n3 in term 3";
        assert_eq!(fingerprint("monotonicity", lost), "65edc3");
        let lines: Vec<Vec<&str>> =
            super::REWORDED.lines().map(|line| line.split(' ').collect()).collect();
        assert!(lines.iter().all(|fields| fields.len() == 3), "property, today's, kept");
        assert!(lines.windows(2).all(|two| two[0][..2] < two[1][..2]), "sorted, and none twice");
    }
}
