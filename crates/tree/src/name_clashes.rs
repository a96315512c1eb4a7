//! Names that are both a file and a directory: `a` beside `a/b`. In a file system, the file hides the directory.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_sstable::{Corruption, Table};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use crate::range_file::open_described;
use crate::{
    Cursor, Pool, RangeDescriptor, RangeStore, TreeCursor, TreeError, TreeId, Wanted, lookup, prefix_end,
};

/// Number of paths that are compared together, which bounds memory.
const BATCH_PATHS: usize = 1 << 14;
const RANGES_AT_ONCE: usize = 16;
/// Up to this many probes are not worth another thread.
const INLINE_PROBES: usize = 64;

/// Finds the names at which new paths clash with a tree: a new file where it has a directory, and a new directory where it has a file.
///
/// It reads the ranges into which the paths fall, and a neighbour only if that has paths which begin with such a name.
pub struct NameClashes {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    ranges: TreeCursor,
    paths: Vec<Bytes>,
    found: BTreeSet<Bytes>,
}

/// A file to look for, or a directory if it ends in `/`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Probe(Bytes);

impl Probe {
    fn is_directory(&self) -> bool {
        self.0.ends_with(b"/")
    }

    fn is_hit(&self, next_key: &[u8]) -> bool {
        if self.is_directory() { next_key.starts_with(&self.0) } else { self.0 == next_key }
    }

    fn name(&self) -> Bytes {
        Bytes::copy_from_slice(self.0.strip_suffix(b"/").unwrap_or(&self.0))
    }
}

impl NameClashes {
    /// Creates a search in `tree`. Nothing is read yet.
    pub fn new(store: &Arc<dyn RangeStore>, pool: &Pool, tree: TreeId) -> Self {
        let ranges = TreeCursor::new(Arc::clone(store), tree);
        Self {
            store: Arc::clone(store),
            pool: pool.clone(),
            ranges,
            paths: Vec::new(),
            found: BTreeSet::new(),
        }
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
        let probes = self.take_probes().await?;
        let pool = if probes.len() <= INLINE_PROBES { Pool::inline() } else { self.pool.clone() };
        let mut by_range = Vec::<(RangeDescriptor, Vec<Probe>)>::new();
        for probe in probes {
            let Some(range) = self.ranges.range_from(&probe.0).await? else { break };
            if probe.is_hit(&range.min_key) || probe.is_hit(&range.max_key) {
                self.found.insert(probe.name());
            } else if range.min_key < probe.0 && !has_edge_in(range, &probe.0) {
                match by_range.last_mut() {
                    Some((last, probes)) if last.id == range.id => probes.push(probe),
                    _ => by_range.push((range.clone(), vec![probe])),
                }
            }
        }
        let (store, pool, mut searches) = (&*self.store, &pool, Vec::new());
        for (range, probes) in by_range {
            searches.push(async move {
                let table = open_described(store, &range).await?;
                let names = pool.run(move || hits(&table, &probes)).await;
                names.map_err(|corruption| TreeError::corruption(range.id, &corruption))
            });
        }
        let names: Vec<Bytes> = stream::iter(searches).buffered(RANGES_AT_ONCE).try_concat().await?;
        self.found.extend(names);
        Ok(())
    }

    /// Returns the probes of the waiting paths, in order.
    async fn take_probes(&mut self) -> Result<Vec<Probe>, TreeError> {
        let (mut probes, mut previous) = (Vec::new(), Bytes::new());
        for path in std::mem::take(&mut self.paths) {
            let shared = path.iter().zip(&previous).take_while(|(one, other)| one == other).count();
            for end in shared.max(1)..path.len() {
                if path[end] == b'/' && path[end - 1] != b'/' {
                    let range = self.ranges.range_from(&path).await?;
                    if !range.is_some_and(|range| has_edge_in(range, &path[..end])) {
                        probes.push(Probe(path.slice(..end)));
                    }
                }
            }
            if !path.ends_with(b"/") {
                probes.push(Probe([&path[..], b"/"].concat().into()));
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

/// Returns the names of the ascending probes that a range has.
fn hits(table: &Table, probes: &[Probe]) -> Result<Vec<Bytes>, Corruption> {
    let (mut records, mut next_key, mut names) = (table.cursor(), Vec::new(), Vec::new());
    for probe in probes {
        if next_key[..] < probe.0[..] {
            records.seek(&probe.0)?;
            let Some((key, _)) = records.next()? else { break };
            key.clone_into(&mut next_key);
        }
        if probe.is_hit(&next_key) {
            names.push(probe.name());
        }
    }
    Ok(names)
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
