//! Which directories exist in a view.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{Cursor, Record, Wanted, prefix_end};
use braid_types::{FilePath, Result};
use futures::{StreamExt, TryStreamExt, stream};

use super::View;

/// Number of directories that are looked for concurrently.
const AT_ONCE: usize = 16;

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
