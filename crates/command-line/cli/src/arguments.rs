//! Arguments that several commands take.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_types::{Time, parse_duration_in};
use clap::Args;

use crate::address::{BranchAddress, NamedRef};

/// A key and a value, given as `key=value`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Pair {
    key: String,
    value: String,
}

/// Splits `key=value` at the first `=`.
pub(crate) fn pair(text: &str) -> Result<Pair, String> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok(Pair { key: key.to_owned(), value: value.to_owned() }),
        _ => Err("it must be key=value".into()),
    }
}

/// Collects the pairs into a map. The binary has refused two values for one key when it parsed its arguments.
pub(crate) fn map(pairs: Vec<Pair>) -> BTreeMap<String, String> {
    pairs.into_iter().map(|pair| (pair.key, pair.value)).collect()
}

/// Refuses a blank text, where that would mean "all" or "without a condition". It is usually a variable that was not set.
pub(crate) fn not_blank(text: &str) -> Result<String, &'static str> {
    if text.trim().is_empty() { Err("it must not be empty") } else { Ok(text.to_owned()) }
}

/// Parses an etag, with or without its quotes.
pub(crate) fn etag(text: &str) -> Result<String, String> {
    match text.trim_matches('"') {
        "" => Err("it must not be empty".into()),
        etag => Ok(etag.to_owned()),
    }
}

/// Parses a public key or a hash.
pub(crate) fn digits(text: &str) -> Result<String, &'static str> {
    let is_valid = text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_valid.then(|| text.to_owned()).ok_or("it must be 64 hexadecimal digits")
}

/// Parses a time, such as `2026-01-31T12:00:00Z`, or a date, which is midnight UTC.
pub(crate) fn time(text: &str) -> Result<Time, &'static str> {
    Time::parse_time_or_date(text)
        .ok_or("it must be a time such as 2026-01-31T12:00:00Z or 2026-01-31T12:00:00+01:00, or a date")
}

/// Parses a number of days, such as `7` or `7d`.
pub(crate) fn days<T: TryFrom<u64>>(text: &str) -> Result<T, &'static str> {
    let days = parse_duration_in(text, Duration::from_secs(24 * 3600));
    days.and_then(|days| days.try_into().ok()).ok_or("it must be a whole number of days, such as 7, 7d or 2w")
}

/// A commit to revert or cherry-pick, and the branch that receives the new commit.
#[derive(Debug, Args)]
pub(crate) struct Picked {
    /// Branch to commit to: braid://repository/branch
    pub(crate) branch: BranchAddress,

    /// Commit: a ref of the same repository
    #[arg(value_name = "REF")]
    pub(crate) reference: NamedRef,

    /// For a merge commit: the parent to compare it with, counted from 1
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) parent: Option<u32>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_end_their_key_at_the_first_equals_sign() {
        let pairs = ["a=1=2", "b="].map(|text| pair(text).unwrap()).to_vec();
        let expected = [("a", "1=2"), ("b", "")].map(|(key, value)| (key.to_owned(), value.to_owned()));
        assert_eq!(map(pairs), BTreeMap::from(expected));
        assert!(pair("a").is_err());
        assert!(pair("=1").is_err());
    }

    #[test]
    fn times_are_checked() {
        assert_eq!(time("1970-01-01T00:00:09Z"), Ok(Time::from_seconds(9)));
        assert_eq!(time("1970-01-02"), Ok(Time::from_seconds(86_400)));
        assert!(time("1970-01-02T12:00:00").is_err());
        assert!(time("yesterday").is_err());
    }
}
