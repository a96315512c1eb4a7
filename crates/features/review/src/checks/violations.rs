//! The paths that break a required check, as far as the user may see them.

use braid_checks::{Log, Outcome};
use braid_service::extend::PathVisibility;
use braid_types::Result;

use super::run::make_failed_outcome;

/// Number of paths that a refusal names, and number after which a check stops.
const NAMED: usize = 3;
const LOGGED: usize = 100;

pub(super) struct Violations {
    visibility: PathVisibility,
    lines: Vec<String>,
}

impl Violations {
    pub(super) fn new(visibility: PathVisibility) -> Self {
        Self { visibility, lines: Vec::new() }
    }

    /// Adds a path with what has happened to it.
    pub(super) fn add(&mut self, path: &str, what: &str) {
        if self.is_full() {
            return;
        }
        self.lines.push(match self.visibility.visible.contains(path) {
            true => format!("'{path}' {what}"),
            false => "a path that the user may not list".to_owned(),
        });
    }

    /// Adds a path with what is wrong with its content, compared with another.
    pub(super) fn add_content(&mut self, path: &str, other: Option<&str>, fault: &str) {
        let is_readable = [path]
            .into_iter()
            .chain(other)
            .all(|path| self.visibility.readable.contains(path) && self.visibility.visible.contains(path));
        match other {
            _ if !is_readable => self.add(path, "does not fit"),
            Some(other) if other == path => {
                self.add(path, &format!("does not fit its earlier version: {fault}"));
            }
            Some(other) => self.add(path, &format!("does not fit '{other}': {fault}")),
            None => self.add(path, &format!("cannot be read: {fault}")),
        }
    }

    /// Returns what was found out about a table, or adds the table because that is not possible. An outage stays an error.
    pub(super) fn unless_unjudged<T>(&mut self, path: &str, found: Result<T>) -> Result<Option<T>> {
        match found {
            Ok(found) => return Ok(Some(found)),
            Err(error) if error.is_retryable() => return Err(error),
            Err(error) if self.visibility.readable.contains(path) => {
                self.add(path, &format!("cannot be judged: {error}"));
            }
            Err(_) => self.add(path, "cannot be judged"),
        }
        Ok(None)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.lines.len() >= LOGGED
    }

    /// Like [`Self::outcome`], but fails even without a path.
    pub(super) fn failure(self, rule: &str) -> Outcome {
        if self.is_empty() { make_failed_outcome(rule.to_owned()) } else { self.outcome(rule) }
    }

    /// `rule` says in words what was broken.
    pub(super) fn outcome(self, rule: &str) -> Outcome {
        if self.lines.is_empty() {
            return Outcome::default();
        }
        let mut log = Log::default();
        log.line(format_args!("{rule}:"));
        self.lines.iter().for_each(|line| log.line(line));
        let more = match self.lines.len().saturating_sub(NAMED) {
            _ if self.is_full() => ", and many more".to_owned(),
            0 => String::new(),
            more => format!(", and {more} more"),
        };
        let named: Vec<_> =
            self.lines.iter().take(NAMED).map(|line| &line[..line.floor_char_boundary(1_200)]).collect();
        Outcome { failure: Some(format!("{rule}: {}{more}", named.join(", "))), log: log.finish() }
    }
}
