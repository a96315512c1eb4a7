//! Which directories exist in a view.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use braid_kv::{Prefetch, Snapshot};
use braid_tree::{Bounds, Cursor, Record, Wanted, prefix_end};
use braid_types::{FilePath, Result};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::{FIRST_PAGE, View};
use crate::record::staged;

/// Number of directories that are looked for concurrently.
const AT_ONCE: usize = 16;
/// Number of rows that a scan for several directories reads of each layer.
const SHARED_ROWS: usize = 4 * FIRST_PAGE;

impl View {
    /// Returns the directories among `names` and around them. `objects` are paths that are known to exist, and spare scans.
    pub(crate) async fn directories(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        names: &[FilePath],
        objects: &HashSet<String>,
    ) -> Result<HashSet<String>> {
        let (mut found, mut tried) = (HashSet::new(), HashSet::new());
        objects.iter().for_each(|path| add_directories(&mut found, path));
        let mut next: BTreeSet<_> = names.iter().flat_map(|name| [name.clone(), name.parent()]).collect();
        loop {
            next.retain(|name| {
                let is_known =
                    name.is_root() || found.contains(name.as_str()) || objects.contains(name.as_str());
                !is_known && tried.insert(name.clone())
            });
            if next.is_empty() {
                return Ok(found);
            }
            let mut looks = Vec::with_capacity(next.len());
            for name in std::mem::take(&mut next) {
                let mut cursor = self.cursor_under(snapshot, name.prefix().as_bytes());
                looks.push(async move {
                    first_under(&mut *cursor, &name.prefix()).await.map(|first| (name, first.is_some()))
                });
            }
            for (name, exists) in stream::iter(looks).buffered(AT_ONCE).try_collect::<Vec<_>>().await? {
                if exists {
                    add_directories(&mut found, &name.prefix());
                } else {
                    next.insert(name.parent());
                }
            }
        }
    }

    /// Reads the first staged rows between the first of some sorted prefixes and the end of all. Returns a snapshot that has them
    /// in memory, and the number of leading prefixes under which a cursor can begin without another scan.
    pub(crate) async fn prefetch_under(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        prefixes: &[String],
    ) -> Result<(Arc<dyn Snapshot>, usize)> {
        let span = Bounds {
            from: prefixes.first().map(|first| Bytes::copy_from_slice(first.as_bytes())),
            until: prefixes.iter().filter_map(|prefix| prefix_end(prefix.as_bytes())).max(),
        };
        let mut layers = Vec::new();
        for piece in self.stack.pieces().iter().filter_map(|piece| piece.within(&span)) {
            layers.extend(piece.staged());
        }
        // Any number of moved directories can lie between the prefixes, and each would take scans of its own.
        if layers.len() > prefixes.len() {
            return Ok((Arc::clone(snapshot), 0));
        }
        let rows = Prefetch::default().scans(layers.iter().map(|(token, shift)| {
            let Bounds { from, until } = shift.bounds();
            (staged::range_between(token, &from.unwrap_or_default(), until.as_deref()), SHARED_ROWS)
        }));
        let fetched = snapshot.fetch(&rows).await?;
        let mut count = prefixes.len();
        for ((token, shift), page) in layers.iter().zip(&fetched.pages) {
            if page.len() == SHARED_ROWS {
                let (key, _) = &page[SHARED_ROWS - FIRST_PAGE];
                let last_start = shift.up(staged::parse_key(token, key)?);
                count = count.min(prefixes.partition_point(|prefix| prefix.as_bytes() <= &last_start[..]));
            }
        }
        Ok((rows.serve(fetched, Arc::clone(snapshot)), count))
    }
}

/// Adds the directories around an object.
pub(crate) fn add_directories(directories: &mut HashSet<String>, path: &str) {
    for (slash, _) in path.rmatch_indices('/') {
        if !directories.insert(path[..slash].to_owned()) {
            return;
        }
    }
}

/// Returns the first record with a prefix.
pub(crate) async fn first_under(cursor: &mut dyn Cursor, prefix: &str) -> Result<Option<Record>> {
    cursor.expect(Wanted::one_before(prefix_end(prefix.as_bytes())));
    cursor.seek(prefix.as_bytes()).await?;
    Ok(cursor.next().await?.filter(|record| record.key.starts_with(prefix.as_bytes())))
}
