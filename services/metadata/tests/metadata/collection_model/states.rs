//! The content of a branch or a commit, and merges of it.

use std::collections::BTreeMap;

/// The start of all imported addresses. The rest is the time of the import.
pub(super) const SOURCES: &str = "s3://theirs/";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Item {
    pub(super) text: &'static str,
    pub(super) address: String,
}

impl Item {
    pub(super) fn is_imported(&self) -> bool {
        self.address.starts_with(SOURCES)
    }
}

pub(super) type State = BTreeMap<String, Item>;

fn text(item: Option<&Item>) -> Option<&str> {
    item.map(|item| item.text)
}

pub(super) fn same_texts(one: &State, other: &State) -> bool {
    one.keys().chain(other.keys()).all(|path| text(one.get(path)) == text(other.get(path)))
}

/// Merges three states. The source wins conflicts.
pub(super) fn merged(base: &State, dest: &State, source: &State) -> State {
    let choose = |path: &String| {
        let (base, dest, source) = (base.get(path), dest.get(path), source.get(path));
        let takes_source = match (dest, source) {
            _ if source == base => false,
            _ if dest == base => true,
            (Some(dest), Some(source)) if dest.text == source.text => {
                dest.is_imported() && (!source.is_imported() || source.address > dest.address)
            }
            _ => text(source) != text(base),
        };
        Some((path.clone(), if takes_source { source } else { dest }?.clone()))
    };
    dest.keys().chain(source.keys()).filter_map(choose).collect()
}

/// Returns the state that a revert of `commit` aims at: it undoes new addresses only if there is nothing else to undo.
pub(super) fn to_revert_to(parent: &State, commit: &State) -> State {
    let mut state = parent.clone();
    for (path, item) in state.iter_mut().filter(|_| !same_texts(parent, commit)) {
        if let Some(newer) = commit.get(path).filter(|newer| newer.text == item.text) {
            item.clone_from(newer);
        }
    }
    state
}
