//! Parsing of commands and formatting of responses.

use std::fmt::Write;

use braid_tikv::Outcome;
use bytes::Bytes;

pub(crate) type Pair = (Bytes, Bytes);

fn owned(word: &str) -> Bytes {
    Bytes::copy_from_slice(word.as_bytes())
}

pub(crate) fn keys(text: &str) -> Vec<Bytes> {
    text.split_whitespace().map(owned).collect()
}

pub(crate) fn pairs(text: &str) -> Result<Vec<Pair>, String> {
    let pair = |word: &str| {
        let (key, value) = word.split_once('=').ok_or_else(|| format!("'{word}' is no pair"))?;
        Ok((owned(key), owned(value)))
    };
    text.split_whitespace().map(pair).collect()
}

pub(crate) fn join(words: impl Iterator<Item = impl AsRef<[u8]>>) -> String {
    let mut joined = String::new();
    for word in words {
        let blank = if joined.is_empty() { "" } else { " " };
        let _ = write!(joined, "{blank}{}", word.as_ref().escape_ascii());
    }
    joined
}

pub(crate) fn show(pairs: &[Pair]) -> String {
    join(pairs.iter().map(|(key, value)| [&key[..], &value[..]].join(&b'=')))
}

/// Formats keys with their values, omitting missing keys.
pub(crate) fn found(asked: &str, values: &[Option<Bytes>]) -> String {
    let found = keys(asked).into_iter().zip(values).filter_map(|(key, value)| Some((key, value.clone()?)));
    show(&found.collect::<Vec<_>>())
}

pub(crate) fn outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Committed(_) => "committed".to_owned(),
        Outcome::Conflict(conflict) => format!("conflict: {conflict}"),
        Outcome::Refused(error) => format!("refused: {error}"),
        Outcome::Unknown(cause) => format!("unknown: {cause}"),
    }
}
