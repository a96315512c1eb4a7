//! The action for each path when a folder is updated from one commit to another.
//!
//! Three states are compared: the *base*, which is the commit that the folder was last updated to; the folder
//! itself; and the *target*. If only one side changed a path since the base, that side wins.

/// The action for a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// No action: the folder matches the target.
    Settled,
    /// No action: the local change stays, to be committed later.
    Keep,
    /// Download the target's object.
    Fetch,
    /// Delete the file, as the target did.
    Delete,
    /// The folder and the target changed the path differently.
    Conflict,
}

/// The side that wins where the folder and the target both changed a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Prefer {
    /// Neither: that is a conflict.
    #[default]
    Neither,
    /// The folder: the next commit replaces the target's change.
    Folder,
    /// The target.
    Target,
    /// The target, even where only the folder changed a path of the base. Files that are in no commit stay
    /// unless they are in the way.
    TargetEverywhere,
}

/// Returns the action for a path with this content in each state.
pub(crate) fn step<C: PartialEq>(
    base: Option<&C>,
    folder: Option<&C>,
    target: Option<&C>,
    prefer: Prefer,
) -> Step {
    let take_target = if target.is_some() { Step::Fetch } else { Step::Delete };
    if folder == target {
        return Step::Settled;
    }
    if folder == base {
        return take_target;
    }
    let only_folder_changed = target == base;
    match prefer {
        Prefer::TargetEverywhere if base.is_some() || target.is_some() => take_target,
        _ if only_folder_changed => Step::Keep,
        Prefer::Neither => Step::Conflict,
        Prefer::Folder => Step::Keep,
        Prefer::Target | Prefer::TargetEverywhere => take_target,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn who_alone_changed_a_path_decides() {
        let (none, a, b, c) = (None, Some(&'a'), Some(&'b'), Some(&'c'));
        for (base, folder, target, no, conflicts, all) in [
            (none, none, none, Step::Settled, Step::Settled, Step::Settled),
            (none, none, a, Step::Fetch, Step::Fetch, Step::Fetch),
            (none, a, none, Step::Keep, Step::Keep, Step::Keep),
            (none, a, a, Step::Settled, Step::Settled, Step::Settled),
            (none, a, b, Step::Conflict, Step::Fetch, Step::Fetch),
            (a, none, none, Step::Settled, Step::Settled, Step::Settled),
            (a, none, a, Step::Keep, Step::Keep, Step::Fetch),
            (a, none, b, Step::Conflict, Step::Fetch, Step::Fetch),
            (a, a, none, Step::Delete, Step::Delete, Step::Delete),
            (a, a, a, Step::Settled, Step::Settled, Step::Settled),
            (a, a, b, Step::Fetch, Step::Fetch, Step::Fetch),
            (a, b, none, Step::Conflict, Step::Delete, Step::Delete),
            (a, b, a, Step::Keep, Step::Keep, Step::Fetch),
            (a, b, b, Step::Settled, Step::Settled, Step::Settled),
            (a, b, c, Step::Conflict, Step::Fetch, Step::Fetch),
        ] {
            let given = [Prefer::Neither, Prefer::Target, Prefer::TargetEverywhere]
                .map(|prefer| step(base, folder, target, prefer));
            assert_eq!(given, [no, conflicts, all], "{base:?} {folder:?} {target:?}");
            let kept = if no == Step::Conflict { Step::Keep } else { no };
            assert_eq!(step(base, folder, target, Prefer::Folder), kept, "{base:?} {folder:?} {target:?}");
        }
    }

    type State = BTreeMap<u8, u8>;

    fn state() -> impl Strategy<Value = State> {
        proptest::collection::btree_map(0..12u8, 0..3u8, 0..12)
    }

    proptest! {
        /// Checks against plain maps: no local change is lost, everything else matches the target, and a
        /// second run changes nothing.
        #[test]
        fn folders_get_there_and_keep_their_changes(base in state(), folder in state(), target in state()) {
            let mut moved = folder.clone();
            let mut conflicts = BTreeSet::new();
            for path in 0..12 {
                match step(base.get(&path), folder.get(&path), target.get(&path), Prefer::Neither) {
                    Step::Settled | Step::Keep => {}
                    Step::Fetch => { moved.insert(path, target[&path]); }
                    Step::Delete => { moved.remove(&path); }
                    Step::Conflict => { conflicts.insert(path); }
                }
            }
            for path in 0..12 {
                let was_changed = folder.get(&path) != base.get(&path);
                let expected = if was_changed { folder.get(&path) } else { target.get(&path) };
                prop_assert_eq!(moved.get(&path), expected, "{}", path);
                let all_differ = was_changed
                    && folder.get(&path) != target.get(&path)
                    && base.get(&path) != target.get(&path);
                prop_assert_eq!(conflicts.contains(&path), all_differ, "{}", path);
                let again = step(target.get(&path), moved.get(&path), target.get(&path), Prefer::Neither);
                prop_assert!(matches!(again, Step::Settled | Step::Keep));
            }
        }
    }
}
