//! The two states that a diff compares, which every diff names.

use std::fmt;

use braid_types::{RefExpression, View};
use serde::{Serialize, Serializer};

pub(super) struct States {
    pub(super) left: RefExpression,
    /// With `$`, a branch includes its uncommitted changes.
    pub(super) right: RefExpression,
    /// Whether the right side is compared with the merge base in place of the left side.
    pub(super) from_merge_base: bool,
}

impl States {
    /// Returns a result together with the states, which only its JSON shows.
    pub(super) fn with<V>(&self, view: V) -> WithStates<'_, V> {
        WithStates { view, compared: self }
    }
}

impl fmt::Display for States {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { left, right, from_merge_base } = self;
        let is_staged = right.view() == View::Staged;
        if is_staged && left.is_at_head() && left.base() == right.base() {
            return write!(f, "comparing the head of '{}' with its uncommitted changes", left.base());
        }
        let name = if is_staged { right.base() } else { right.text() };
        let changes = if is_staged { " and its uncommitted changes" } else { "" };
        match from_merge_base {
            true => write!(f, "comparing '{name}'{changes} with its merge base with '{left}'"),
            false => write!(f, "comparing '{left}' with '{name}'{changes}"),
        }
    }
}

impl Serialize for States {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { left, right, from_merge_base } = self;
        serde_json::json!({"left": left.text(), "right": right.text(), "from_merge_base": from_merge_base})
            .serialize(serializer)
    }
}

#[derive(Serialize)]
pub(super) struct WithStates<'a, V> {
    #[serde(flatten)]
    view: V,
    compared: &'a States,
}

impl<V: fmt::Display> fmt::Display for WithStates<'_, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view.fmt(f)
    }
}
