//! Path conditions of transactions.

use braid_search::Query;
use braid_tree::Value;
use braid_types::{Entry, ObjectPath, Result};

/// A condition on a path.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Condition {
    /// No condition.
    #[default]
    Always,
    /// There is no object.
    IfAbsent,
    /// There is an object with this checksum: an S3 entity tag without quotes.
    IfEtag(String),
    /// There is exactly this version of an object, by its [generation](braid_types::Entry::generation); 0 is no object.
    IfGeneration(u64),
    /// There is an object that matches the query. The path is the object's own.
    IfMatches(ObjectPath, Query),
}

impl Condition {
    /// Returns whether it depends on the path's value.
    pub(super) fn needs_value(&self) -> bool {
        *self != Self::Always
    }

    /// Returns the reason why the condition fails for this value, if it does. `place` names the path.
    pub(super) fn refusal(&self, value: Option<&Value>, place: &str) -> Result<Option<String>> {
        let found = match value {
            Some(value) => Some(value.entry().map_err(|error| unreadable(place, &error))?),
            None => None,
        };
        Ok(self.reason(found.as_ref(), place))
    }

    /// Returns whether the condition holds for this entry, or for a missing one.
    pub fn holds(&self, found: Option<&Entry>) -> bool {
        self.reason(found, "").is_none()
    }

    fn reason(&self, found: Option<&Entry>, place: &str) -> Option<String> {
        match (self, found) {
            (Self::Always, _) | (Self::IfAbsent | Self::IfGeneration(0), None) => None,
            (Self::IfAbsent | Self::IfGeneration(0), Some(_)) => {
                Some(format!("an object already exists at {place}"))
            }
            (Self::IfMatches(..), None) => Some(format!("there is no object at {place}")),
            (Self::IfMatches(path, query), Some(found)) => {
                let is_match =
                    Value::of(found).entry_view().is_ok_and(|entry| query.matches(path.as_bytes(), &entry));
                (!is_match).then(|| format!("the object at {place} does not match '{}'", query.text()))
            }
            (Self::IfEtag(etag), None) => {
                Some(format!("there is no object at {place}; expected etag '{etag}'"))
            }
            (Self::IfEtag(etag), Some(found)) if *etag == found.checksum => None,
            (Self::IfEtag(etag), Some(found)) => {
                Some(format!("the object at {place} has etag '{}', not '{etag}'", found.checksum))
            }
            (Self::IfGeneration(generation), None) => {
                Some(format!("there is no object at {place}; expected generation {generation}"))
            }
            (Self::IfGeneration(generation), Some(found)) if *generation == found.generation() => None,
            (Self::IfGeneration(generation), Some(found)) => {
                Some(format!("the object at {place} has generation {}, not {generation}", found.generation()))
            }
        }
    }

    /// Returns the user-facing name of the rule.
    pub(super) fn rule(&self) -> &'static str {
        match self {
            Self::Always => "always",
            Self::IfAbsent => "if absent",
            Self::IfEtag(_) => "if etag",
            Self::IfGeneration(_) => "if generation",
            Self::IfMatches(..) => "if matches",
        }
    }
}

pub(super) fn unreadable(place: &str, error: &braid_tree::ValueError) -> braid_types::Error {
    let message = format!("the entry at {place} cannot be read: {error}");
    braid_types::Error::new(braid_types::Code::Corrupt, place, message)
}
