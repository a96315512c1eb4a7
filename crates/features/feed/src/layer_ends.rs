//! The ends of layers, which tell the commit that included a staged change.

use std::collections::HashMap;

use braid_catalog::extend::{CommittedPaths, FeedKey, LayerEnd, PathSet, Reads, Row, UnwritablePaths};
use braid_kv::ScanOptions;
use braid_types::{CommitId, Event, EventKind, RepositoryId, Result};

/// Number of ends read in one request.
const ENDS: usize = 16;

/// Returns the end of layers that an event is, if any. `only` is set for a commit of some paths.
pub(super) fn layer_end(offset: u64, event: &Event, only: Option<CommittedPaths>) -> Option<LayerEnd> {
    match event.kind {
        EventKind::BranchCommitted => {
            let commit = event.commit?.as_bytes().to_vec();
            Some(LayerEnd { offset, layer: event.layer.unwrap_or_default(), commit, only })
        }
        EventKind::BranchReset | EventKind::BranchDeleted => {
            Some(LayerEnd { offset, layer: u64::MAX, commit: Vec::new(), only: None })
        }
        _ => None,
    }
}

/// Annotates staged changes with the commit that included them. `first` is the offset of the first event.
pub(super) async fn add_commits(
    reads: &dyn Reads,
    id: &RepositoryId,
    first: u64,
    events: &mut [Event],
) -> Result<()> {
    let mut staged: HashMap<String, Vec<(u64, &mut Event)>> = HashMap::new();
    for (offset, event) in (first..).zip(events) {
        if event.layer.is_some() && event.commit.is_none() {
            staged.entry(event.reference.clone()).or_default().push((offset, event));
        }
    }
    for (branch, mut waiting) in staged {
        let mut passed = 0;
        while let Some(oldest) = waiting.first().map(|(offset, _)| *offset) {
            let range = FeedKey::LayerEnd.after(id, &branch, oldest.max(passed));
            let rows = reads.scan(&range, ScanOptions::first(ENDS)).await?;
            for (_, row) in &rows {
                let end = LayerEnd::from_row(row)?;
                settle(&end, &mut waiting);
                passed = end.offset;
            }
            if rows.len() < ENDS {
                break;
            }
        }
    }
    Ok(())
}

/// Removes the changes that an end committed or dropped, and gives them its commit.
fn settle(end: &LayerEnd, waiting: &mut Vec<(u64, &mut Event)>) {
    let layer = end.only.as_ref().map_or(end.layer, |only| only.layer);
    let paths = end.only.as_ref().map(|only| PathSet::new(only.paths.iter().map(String::as_str)));
    let left = end.only.as_ref().and_then(|only| only.unwritable.as_ref());
    let left = left.map(UnwritablePaths::to_set).unwrap_or_default();
    waiting.retain_mut(|(offset, event)| {
        let is_ended = *offset < end.offset
            && event.layer <= Some(layer)
            && paths.as_ref().is_none_or(|paths| is_within(event, paths, &left));
        if is_ended {
            event.commit = CommitId::from_slice(&end.commit);
        }
        !is_ended
    });
}

/// Returns whether a change concerns only these paths, and none of those that were `left`.
fn is_within(event: &Event, paths: &PathSet, left: &PathSet) -> bool {
    let has_directory = |directory: &str| paths.contains_prefix(directory) && !left.meets_prefix(directory);
    match event.kind {
        EventKind::DirectoryMoved => has_directory(&event.source) && has_directory(&event.path),
        EventKind::DirectoryDeleted | EventKind::DirectoryReplaced => has_directory(&event.path),
        _ => paths.contains(&event.path) && !left.contains(&event.path),
    }
}
