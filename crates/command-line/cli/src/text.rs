//! Human-readable formatting.

use std::fmt::{self, Write};

pub(crate) use braid_types::Size;

/// Shows text on one line, escaping terminal control characters and bidirectional overrides.
pub struct Plain<'a>(pub &'a str);

impl fmt::Display for Plain<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for c in self.0.chars() {
            if steers(c) {
                write!(f, "{}", c.escape_default())?;
            } else {
                f.write_char(c)?;
            }
        }
        Ok(())
    }
}

/// Returns whether [`Plain`] escapes a character.
pub(crate) fn steers(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Shows the first 12 digits of a commit id. Among ten million commits, another one has the same digits with a
/// chance of one in 28 million. It is for sentences and terminals; results that scripts read have all digits.
pub(crate) struct ShortId<T>(pub(crate) T);

impl<T: fmt::Display> fmt::Display for ShortId<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.12}", self.0.to_string())
    }
}

/// Returns a commit id of a result: short in the alternate form `{:#}`, which a terminal gets, and else whole.
pub(crate) fn fit_id(id: &str, f: &fmt::Formatter<'_>) -> String {
    if f.alternate() { ShortId(id).to_string() } else { id.to_owned() }
}

/// Shows a time in UTC without the fraction of its second, which only JSON has.
pub(crate) struct WholeSeconds<T>(pub(crate) T);

impl<T: fmt::Display> fmt::Display for WholeSeconds<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = self.0.to_string();
        match time.split_once('.') {
            Some((whole, _)) => write!(f, "{whole}Z"),
            None => f.write_str(&time),
        }
    }
}

/// Shows a number of things: `1 file`, `2 files`, `2 branches`.
pub(crate) struct Count(pub(crate) u64, pub(crate) &'static str);

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = match self.0 {
            1 => "",
            _ if self.1.ends_with("ch") => "es",
            _ => "s",
        };
        write!(f, "{} {}{plural}", self.0, self.1)
    }
}

/// Shows the first few names and a count of the rest: `a, b and 3 more`.
pub(crate) struct Few<'a, T>(pub(crate) &'a [T], pub(crate) u64);

impl<T: fmt::Display> fmt::Display for Few<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, name) in self.0.iter().enumerate() {
            let comma = if index == 0 { "" } else { ", " };
            write!(f, "{comma}{name}")?;
        }
        match self.1.saturating_sub(self.0.len() as u64) {
            0 => Ok(()),
            more => write!(f, " and {more} more"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_cannot_steer_a_terminal() {
        assert_eq!(Plain("a b/é☃'\"\\").to_string(), "a b/é☃'\"\\");
        assert_eq!(Plain("a\nb\u{1b}[2J\u{202e}\u{9b}").to_string(), "a\\nb\\u{1b}[2J\\u{202e}\\u{9b}");
    }

    #[test]
    fn times_have_no_fractions_of_seconds() {
        assert_eq!(WholeSeconds("2026-01-31T12:00:00.999999999Z").to_string(), "2026-01-31T12:00:00Z");
        assert_eq!(WholeSeconds("2026-01-31T12:00:00Z").to_string(), "2026-01-31T12:00:00Z");
    }

    #[test]
    fn one_is_not_many() {
        assert_eq!(Count(1, "file").to_string(), "1 file");
        assert_eq!(Count(0, "file").to_string(), "0 files");
        assert_eq!(Count(2, "branch").to_string(), "2 branches");
    }

    #[test]
    fn a_few_names_stand_for_many() {
        assert_eq!(Few(&["a", "b"], 2).to_string(), "a, b");
        assert_eq!(Few(&["a"], 4).to_string(), "a and 3 more");
    }
}
