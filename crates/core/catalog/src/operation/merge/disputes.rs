//! The paths that doubts, erasures, cherry-picks and squashes dispute. The base gets a value there that equals no entry, so each
//! conflicts unless both sides agree.

pub(super) mod changed_paths;
pub(crate) mod erased_data;
pub(super) mod taken_back;

use std::collections::BTreeSet;

use braid_policy::PathFilter;
use braid_types::ShellWord;
use bytes::Bytes;

use self::taken_back::Carrier;
use super::Decisions;
use super::doubts::{Doubt, describe};
use crate::model::table::literal_pattern;

/// Maximum number of reasons in an error or a preview.
const EXPLAINED: usize = 3;

const FOLLOWING: &str =
    ", or, if the file was only moved, put the change at the new path with `--follow-moves`";
const NOT_FOLLOWED: &str =
    " (the move is not followed, because its new path is in doubt or has other changes)";

impl Decisions {
    pub(super) fn disputed(&self) -> impl Iterator<Item = &Bytes> {
        self.found.doubts.keys().chain(self.taken_back.keys()).chain(&self.found.reuploads.disputed)
    }

    /// Returns why the first of some conflicting paths are disputed, and how to resolve that. The bases disagree about `in_base`.
    pub(super) fn reasons(
        &self,
        paths: impl Iterator<Item = impl AsRef<str>>,
        in_base: &BTreeSet<Bytes>,
        visible: &PathFilter,
    ) -> Vec<String> {
        let mut reasons = Vec::new();
        for path in paths.filter(|path| visible.contains(path.as_ref())) {
            let Some((reason, chosen)) = self.reason(path.as_ref(), in_base, visible) else { continue };
            let [ours, theirs] = ["ours", "theirs"].map(|side| {
                let option = |pattern| format!("--take {}", ShellWord(&format!("{side}:{pattern}")));
                chosen.iter().map(option).collect::<Vec<_>>().join(" ")
            });
            let following = match self.found.doubts.get(path.as_ref().as_bytes()) {
                Some(Doubt::Move { is_removed: false, .. }) if self.follows_moves => NOT_FOLLOWED,
                Some(Doubt::Move { is_removed: false, .. }) => FOLLOWING,
                _ => "",
            };
            let reason = format!("{reason}: choose with `{ours}` or `{theirs}`{following}");
            reasons.extend((!reasons.contains(&reason)).then_some(reason));
            if reasons.len() == EXPLAINED {
                break;
            }
        }
        reasons
    }

    /// Returns the reason, and the patterns for which a side must be chosen.
    fn reason(
        &self,
        path: &str,
        in_base: &BTreeSet<Bytes>,
        visible: &PathFilter,
    ) -> Option<(String, Vec<String>)> {
        let key = path.as_bytes();
        let reason = match self.taken_back.get(key) {
            _ if self.found.doubts.contains_key(key) => return describe(&self.found.doubts, path, visible),
            Some(Carrier::Pick(id)) => {
                format!("one side changed '{path}' back after the cherry-pick {}", id.short())
            }
            Some(Carrier::Squash(id)) => {
                format!("one side changed '{path}' back after the squash {}", id.short())
            }
            _ if self.found.reuploads.disputed.contains(key) => {
                format!("one side stored '{path}' again after it was erased")
            }
            _ if in_base.contains(key) => format!("the merge bases disagree about '{path}'"),
            _ => return None,
        };
        Some((reason, vec![literal_pattern(path)]))
    }
}
