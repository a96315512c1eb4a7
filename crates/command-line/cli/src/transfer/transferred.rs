//! Progress counts of a transfer, and advice on resuming it after an interrupt.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::text::{Count, Size};

/// Files and bytes that were transferred so far. Clones share the same counts.
#[derive(Debug, Clone, Default)]
pub(crate) struct Transferred(Arc<Counts>);

#[derive(Debug, Default)]
struct Counts {
    files: AtomicU64,
    bytes: AtomicU64,
}

impl Transferred {
    /// Adds a file of `size` bytes.
    pub(crate) fn add(&self, size: u64) {
        self.0.files.fetch_add(1, Ordering::Relaxed);
        self.0.bytes.fetch_add(size, Ordering::Relaxed);
    }

    /// Returns advice for a user who interrupted the command line `words`: how much was `verb`, and how to
    /// transfer the rest.
    pub(crate) fn advice(&self, verb: &str, words: &[String]) -> String {
        let (files, bytes) = (self.0.files.load(Ordering::Relaxed), self.0.bytes.load(Ordering::Relaxed));
        let command = rest_of(words);
        format!("{verb} {} ({}); to transfer the rest: {command}", Count(files, "file"), Size(bytes))
    }
}

/// Returns the command line that transfers only the missing files.
fn rest_of(words: &[String]) -> String {
    let mut words = words.to_vec();
    let skips = |word: &String| ["--changed", "--if-absent", "--no-overwrite"].contains(&word.as_str());
    if !words.iter().any(skips) {
        // Words after `--` are not options.
        let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
        words.insert(end, "--changed".to_owned());
    }
    let quoted = words.iter().map(|word| shlex::try_quote(word).unwrap_or_else(|_| word.as_str().into()));
    quoted.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rest(words: &[&str]) -> String {
        rest_of(&words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())
    }

    #[test]
    fn the_command_to_go_on_with_can_be_pasted() {
        assert_eq!(
            rest(&["braid", "put", "my data", "braid://l/m/"]),
            "braid put 'my data' braid://l/m/ --changed"
        );
        assert_eq!(rest(&["braid", "put", "--if-absent", "a", "b"]), "braid put --if-absent a b");
        assert_eq!(rest(&["braid", "get", "--", "a", "-b"]), "braid get --changed -- a -b");
    }

    #[test]
    fn the_advice_says_how_much_is_there() {
        let transferred = Transferred::default();
        transferred.add(1024);
        transferred.clone().add(1024);
        let words = ["braid", "put", "a", "b"].map(str::to_owned);
        let advice = transferred.advice("uploaded", &words);
        assert_eq!(advice, "uploaded 2 files (2.0 KiB); to transfer the rest: braid put a b --changed");
    }
}
