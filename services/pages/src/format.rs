//! Numbers, times and names as pages show them.

use std::fmt::{self, Write};

use braid_types::{CommitId, Size, Time};
use sha2::{Digest, Sha256};

/// Escapes every value in a template.
#[derive(Clone, Copy)]
pub(crate) struct Escaper;

impl askama::filters::Escaper for Escaper {
    fn write_escaped_str<W: Write>(&self, mut out: W, text: &str) -> fmt::Result {
        braid_preview::escape(text, &mut out)
    }
}

/// A time, for the macro `when`.
pub(crate) struct When {
    pub(crate) exact: String,
    pub(crate) rough: String,
}

impl When {
    pub(crate) fn new(time: Time, now: Time) -> Self {
        let exact = time.whole_seconds().to_string();
        let rough = match now.seconds.saturating_sub(time.seconds) {
            -60..60 => "just now".to_owned(),
            seconds @ 60..3600 => format!("{} ago", counted(seconds as u64 / 60, "minute")),
            seconds @ 3600..86_400 => format!("{} ago", counted(seconds as u64 / 3600, "hour")),
            seconds @ 86_400..2_592_000 => format!("{} ago", counted(seconds as u64 / 86_400, "day")),
            _ => exact.split('T').next().unwrap_or_default().to_owned(),
        };
        Self { exact, rough }
    }
}

pub(crate) fn number(value: u64) -> String {
    let digits = value.to_string();
    let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
    groups.join(",")
}

/// Returns a number with its noun, whose plural ends in `s`.
pub(crate) fn counted(value: u64, noun: &str) -> String {
    format!("{} {noun}{}", number(value), if value == 1 { "" } else { "s" })
}

/// Returns the first of some names for a question, and a line that counts the rest.
pub(crate) fn list_first(names: &[String]) -> Vec<String> {
    const NAMED: usize = 20;
    let rest = (names.len() > NAMED).then(|| format!("and {} more", number((names.len() - NAMED) as u64)));
    names.iter().take(NAMED).cloned().chain(rest).collect()
}

/// Returns a number before and after, or one number if it is the same.
pub(crate) fn count_change(old: u64, new: u64) -> String {
    if old == new {
        return number(new);
    }
    format!(
        "{} → {} ({}{})",
        number(old),
        number(new),
        if new > old { "+" } else { "−" },
        number(old.abs_diff(new))
    )
}

/// Splits a value into the whitespace before it, the rest, and the whitespace after it.
pub(crate) fn padding(value: &str) -> (&str, &str, &str) {
    let (before, rest) = value.split_at(value.len() - value.trim_start().len());
    let (middle, after) = rest.split_at(rest.trim_end().len());
    (before, middle, after)
}

pub(crate) fn size(bytes: u64) -> String {
    Size(bytes).to_string()
}

pub(crate) fn short(commit: &CommitId) -> String {
    commit.to_hex()[..8].to_owned()
}

/// Shortens the commit ids in a message. Those in a path, a file name or a command stay whole.
pub(crate) fn with_short_ids(message: &str) -> String {
    let mut is_command = false;
    let mut shortened = String::new();
    for word in message.split_inclusive(char::is_whitespace) {
        let core = word.trim_matches(|mark: char| mark.is_whitespace() || "'\"“”().,:;?".contains(mark));
        match core.parse::<CommitId>() {
            Ok(id) if !is_command => shortened.push_str(&word.replacen(core, &short(&id), 1)),
            _ => shortened.push_str(word),
        }
        is_command ^= word.matches('`').count() % 2 == 1;
    }
    shortened
}

/// Returns the first line of a message, of a length that a list can show.
pub(crate) fn summary(message: &str) -> String {
    let line = message.lines().find(|line| !line.trim().is_empty()).unwrap_or("(no message)");
    let end = line.floor_char_boundary(200);
    with_short_ids(&line[..end]) + if end < line.len() { "…" } else { "" }
}

/// Returns what a form carries to tell whether a stored text has changed since it was shown.
pub(crate) fn fingerprint(text: &str) -> String {
    Sha256::digest(text)[..16].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns the name of the part of a page that belongs to a path. Scripts replace it with that of another response.
pub(crate) fn slot(path: &str) -> String {
    Sha256::digest(path)[..6].iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commit_ids_that_stand_alone_are_shortened() {
        let id = "0123456789abcdef".repeat(4);
        assert_eq!(with_short_ids(&format!("from {id} to '{id}'.\n")), "from 01234567 to '01234567'.\n");
        for kept in
            [format!("'data/{id}'"), format!("{id}.csv"), format!("{id}0"), format!("`braid show {id} -v`")]
        {
            assert_eq!(with_short_ids(&kept), kept);
        }
    }

    #[test]
    fn numbers_and_times_are_short() {
        assert_eq!([1, 1_234_567].map(|value| counted(value, "row")), ["1 row", "1,234,567 rows"]);
        let now = Time::from_seconds(1_790_000_000);
        let rough = [5, 7300, 9_000_000, -90_000]
            .map(|age| When::new(Time::from_seconds(now.seconds - age), now).rough);
        assert_eq!(rough, ["just now", "2 hours ago", "2026-06-09", "2026-09-22"]);
    }
}
