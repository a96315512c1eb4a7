//! The paths by which a choice of sides names a table that is a directory.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_tree::{Conflict, Diff, Record, is_resolved_marker, lookup};
use braid_types::Result;

use crate::model::table::DeltaTable;
use crate::ports::table_merge::{MergedTree, TableMerge, Trees};

/// Maximum number of paths that stand for a unit, or for a table in which no path conflicts and whose logs are equal.
pub(crate) const NAMED_PATHS: usize = 100;

pub(crate) fn differ(left: Option<&Record>, right: Option<&Record>) -> bool {
    braid_tree::Difference::between(left.cloned(), right.cloned()).is_some()
}

impl TableMerge<'_> {
    fn kept(&self, conflict: Conflict) -> Result<Conflict> {
        self.site.keep(1, conflict.memory_bytes()).map(|()| conflict)
    }

    /// Returns whether one side added a version to a Delta log whose predecessor the other side replaced or
    /// deleted. That follows an earlier choice of sides, and is no conflict of paths.
    pub(crate) async fn breaks_sequence(&self, table: &DeltaTable) -> Result<bool> {
        let (mut added, mut replaced) = <([BTreeSet<u64>; 2], [BTreeSet<u64>; 2])>::default();
        for (side, tree) in [MergedTree::Destination, MergedTree::Source].into_iter().enumerate() {
            let mut diff = self.diff(tree).under(table.log.as_bytes());
            while let Some(difference) = diff.next().await? {
                let versions = if difference.left.is_none() { &mut added } else { &mut replaced };
                versions[side].extend(table.delta_version(&difference.key));
            }
        }
        Ok((0..2).any(|side| {
            replaced[1 - side].iter().any(|version| added[side].contains(&version.saturating_add(1)))
        }))
    }

    /// Returns the conflicts in a table's directory.
    pub(crate) async fn conflicts_in(&self, table: &DeltaTable) -> Result<Vec<Conflict>> {
        let (mut diff, mut found) =
            (self.diff(MergedTree::Source).under(table.directory.as_bytes()), Vec::new());
        while let Some(theirs) = diff.next().await? {
            let dest = lookup(&**self.ranges, self.trees.destination, &theirs.key).await?;
            let values = [&theirs.left, &dest, &theirs.right].map(|side| Some(&side.as_ref()?.value));
            if differ(dest.as_ref(), theirs.left.as_ref())
                && differ(dest.as_ref(), theirs.right.as_ref())
                && !is_resolved_marker(&theirs.key, values)
            {
                found.push(self.kept(Conflict {
                    key: theirs.key,
                    base: theirs.left,
                    dest,
                    source: theirs.right,
                })?);
            }
        }
        Ok(found)
    }

    /// Returns the files in which the two logs of a table differ or, if there are none, some other files of it that do.
    pub(crate) async fn table_differences(&self, table: &DeltaTable) -> Result<Vec<Conflict>> {
        let in_log = self.differences(&table.log, usize::MAX).await?;
        if in_log.is_empty() { self.differences(&table.directory, NAMED_PATHS).await } else { Ok(in_log) }
    }

    /// Returns up to `limit` paths with a prefix in which the destination and the source differ.
    pub(crate) async fn differences(&self, prefix: &str, limit: usize) -> Result<Vec<Conflict>> {
        let Trees { base, destination, source } = self.trees;
        let diff = Diff::new(Arc::clone(self.ranges), self.pool, destination, source);
        let (mut diff, mut found) = (diff.under(prefix.as_bytes()), Vec::new());
        while found.len() < limit
            && let Some(difference) = diff.next().await?
        {
            let base = lookup(&**self.ranges, base, &difference.key).await?;
            found.push(self.kept(Conflict {
                key: difference.key,
                base,
                dest: difference.left,
                source: difference.right,
            })?);
        }
        Ok(found)
    }
}
