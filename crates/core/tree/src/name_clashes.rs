//! Names that are both a file and a directory: `a` beside `a/b`. In a file system, the file hides the directory.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;

use crate::path_probe::is_hit;
use crate::{
    Cursor, PathProbe, Pool, RangeDescriptor, RangeStore, TreeCursor, TreeError, TreeId, Wanted, lookup,
    prefix_end,
};

/// Number of paths that are compared together, which bounds memory.
const BATCH_PATHS: usize = 1 << 14;

/// Finds the names at which new paths clash with a tree: a new file where it has a directory, and a new directory where it has a file.
///
/// It reads the ranges into which the paths fall, and a neighbour only if that has paths which begin with such a name.
pub struct NameClashes {
    tree: PathProbe,
    paths: Vec<Bytes>,
    found: BTreeSet<Bytes>,
}

impl NameClashes {
    /// Creates a search in `tree`. Nothing is read yet.
    pub fn new(store: &Arc<dyn RangeStore>, pool: &Pool, tree: TreeId) -> Self {
        Self { tree: PathProbe::new(store, pool, tree), paths: Vec::new(), found: BTreeSet::new() }
    }

    /// Adds a path. Paths come in ascending order.
    pub async fn add(&mut self, path: Bytes) -> Result<(), TreeError> {
        self.paths.push(path);
        if self.paths.len() < BATCH_PATHS { Ok(()) } else { self.compare().await }
    }

    /// Returns the names. One that is both a file and a directory in the tree itself may be left out.
    pub async fn finish(mut self) -> Result<BTreeSet<Bytes>, TreeError> {
        self.compare().await?;
        Ok(self.found)
    }

    #[boxed]
    async fn compare(&mut self) -> Result<(), TreeError> {
        let mut probes = Vec::new();
        for probe in self.take_probes().await? {
            let Some(range) = self.tree.range_from(&probe).await? else { break };
            if is_hit(&probe, &range.min_key) || is_hit(&probe, &range.max_key) || !has_edge_in(range, &probe)
            {
                probes.push(probe);
            }
        }
        for (probe, is_found) in probes.iter().zip(self.tree.has(&probes).await?) {
            if is_found {
                self.found.insert(Bytes::copy_from_slice(probe.strip_suffix(b"/").unwrap_or(probe)));
            }
        }
        Ok(())
    }

    /// Returns the files and the directories to look for, in order.
    async fn take_probes(&mut self) -> Result<Vec<Bytes>, TreeError> {
        let (mut probes, mut previous) = (Vec::new(), Bytes::new());
        for path in std::mem::take(&mut self.paths) {
            let shared = path.iter().zip(&previous).take_while(|(one, other)| one == other).count();
            for end in shared.max(1)..path.len() {
                if path[end] == b'/' && path[end - 1] != b'/' {
                    let range = self.tree.range_from(&path).await?;
                    if !range.is_some_and(|range| has_edge_in(range, &path[..end])) {
                        probes.push(path.slice(..end));
                    }
                }
            }
            if !path.ends_with(b"/") {
                probes.push([&path[..], b"/"].concat().into());
            }
            previous = path;
        }
        probes.sort();
        Ok(probes)
    }
}

/// Returns whether a range begins or ends in the directory of this name, which therefore is not new.
fn has_edge_in(range: &RangeDescriptor, name: &[u8]) -> bool {
    [&range.min_key, &range.max_key]
        .iter()
        .any(|key| key.starts_with(name) && key.get(name.len()) == Some(&b'/'))
}

/// Returns whether a tree has both a file and a directory of this name.
#[boxed]
pub async fn hides_directory(
    store: &Arc<dyn RangeStore>,
    tree: TreeId,
    name: &[u8],
) -> Result<bool, TreeError> {
    if lookup(&**store, tree, name).await?.is_none() {
        return Ok(false);
    }
    let (mut cursor, prefix) = (TreeCursor::new(Arc::clone(store), tree), [name, b"/"].concat());
    cursor.expect(Wanted::one_before(prefix_end(&prefix)));
    cursor.seek(&prefix).await?;
    Ok(cursor.next().await?.is_some_and(|record| record.key.starts_with(&prefix)))
}
