//! Values of options that have a form of their own: seeds, shards and exports.

use crate::testing::seeds::Seeds;
use reports::export;
use scenarios::near;
use std::path::PathBuf;
use std::str::FromStr;

/// One part of the seeds of `fuzz`: `1/4` is the first of four.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shard {
    /// The number of this part, from 1.
    pub one: u64,
    /// The number of parts.
    pub of: u64,
}

/// The maximum number of parts.
const MAX_SHARDS: u64 = 10_000;

impl FromStr for Shard {
    type Err = String;
    fn from_str(text: &str) -> Result<Shard, String> {
        let number = |digits: &str| digits.trim().parse::<u64>().ok();
        let parts =
            text.split_once('/').and_then(|(index, of)| Some((number(index)?, number(of)?)));
        match parts {
            Some((index, of)) if (1..=of).contains(&index) && of <= MAX_SHARDS => {
                Ok(Shard { one: index, of })
            }
            Some((0, of)) if of > 0 => Err(format!("shards are numbered from 1: write 1/{of}")),
            Some((index, of)) if index > of => Err(format!("there is no shard {index} of {of}")),
            Some((_, of)) if of > MAX_SHARDS => Err(format!("the maximum is {MAX_SHARDS} shards")),
            _ => Err("write 1/4 for the first of four shards".into()),
        }
    }
}

/// A file format of another tool, and the file to write.
#[derive(Clone, Debug)]
pub(crate) struct Export {
    /// The name of one of [`export::all`].
    pub form: &'static str,
    /// The file.
    pub path: PathBuf,
}

impl FromStr for Export {
    type Err = String;
    fn from_str(text: &str) -> Result<Export, String> {
        let names = || export::all().map(|(name, _)| name);
        let all = || names().collect::<Vec<_>>().join(", ");
        let Some((name, path)) = text.split_once('=') else {
            return Err(format!(
                "write FORMAT=FILE, for example shiviz=run.log; the formats are {}",
                all()
            ));
        };
        let Some(form) = names().find(|known| near::is_same(known, name)) else {
            let help = near::did_you_mean(name, names());
            let help = help.unwrap_or_else(|| format!("use one of {}", all()));
            return Err(format!("there is no export format `{name}`; {help}"));
        };
        if path.is_empty() {
            return Err(format!("the file is missing: write {form}=FILE"));
        }
        Ok(Export { form, path: path.into() })
    }
}

/// Reads the value of `--seed`, and suggests `--seeds` for a range.
pub(crate) fn one_seed(text: &str) -> Result<u64, String> {
    match text.trim().replace('_', "").parse::<u64>() {
        Ok(u64::MAX) => Err(format!("the highest seed is {}", u64::MAX - 1)),
        Ok(seed) => Ok(seed),
        Err(_) if text.parse::<Seeds>().is_ok() => {
            Err(format!("--seed takes one number; for several seeds write --seeds {text}"))
        }
        Err(_) => Err("a seed is a whole number, 0 or higher".into()),
    }
}

/// The maximum number of threads.
const MAX_THREADS: usize = 1_024;

/// Reads the value of `--jobs`. 0 means one thread for each core.
pub(crate) fn threads(text: &str) -> Result<usize, String> {
    match text.trim().parse() {
        Ok(threads) if threads <= MAX_THREADS => Ok(threads),
        Ok(_) => Err(format!("the maximum is {MAX_THREADS} threads")),
        Err(_) => Err("write the number of threads, for example 4".into()),
    }
}

/// Reads the value of `--max-memory`.
pub(crate) fn bytes(text: &str) -> Result<u64, &'static str> {
    match text.parse() {
        Ok(bytesize::ByteSize(bytes)) if bytes >= 1_000_000 => Ok(bytes),
        _ => Err("write a size of at least 1MB, such as 500MB or 4GB"),
    }
}

/// Reads the value of `--nodes`.
pub(crate) fn nodes(text: &str) -> Result<u32, &'static str> {
    text.trim()
        .parse()
        .map_err(|_| "write one number; for several sizes, write --set \"sweep.nodes=[3, 5, 7]\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_decimal_unless_their_unit_is_binary() {
        let sizes = ["4GB", "1.5 g", "5GiB"].map(bytes);
        assert_eq!(sizes, [Ok(4_000_000_000), Ok(1_500_000_000), Ok(5 << 30)]);
    }

    #[test]
    fn one_seed_is_one_number() {
        assert_eq!(one_seed("1_000"), Ok(1_000));
        assert!(one_seed("5..9").is_err_and(|why| why.ends_with("--seeds 5..9")));
        assert!(one_seed("-1").is_err() && one_seed("18446744073709551615").is_err());
    }
}
