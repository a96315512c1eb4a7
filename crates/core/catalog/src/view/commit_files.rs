//! The objects of a commit, for checks and for the readers of tables. They are not limited to the paths that a caller may see.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Diff, Pool, RangeStore, Record, TreeId, Usage, prefix_end};
use braid_types::{Entry, Result};
use bytes::Bytes;

use super::Object;

/// The objects of one commit.
#[derive(Clone)]
pub struct CommitFiles {
    /// The store of the repository's tree files.
    pub ranges: Arc<dyn RangeStore>,
    /// The threads on which trees are decoded and compared.
    pub pool: Pool,
    /// The tree of the commit.
    pub tree: TreeId,
    /// The storage namespace against which relative addresses are resolved.
    pub namespace: Arc<str>,
}

/// The objects that differ between two commits, in order.
pub struct CommitDiff {
    diff: Diff,
    namespace: Arc<str>,
}

impl CommitFiles {
    /// Returns the storage namespace of the objects.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// Returns the entry of a path.
    #[boxed]
    pub async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        let found = braid_tree::lookup(&*self.ranges, self.tree, path.as_bytes()).await?;
        Ok(found.map(|record| record.entry()).transpose()?)
    }

    /// Returns up to `limit` paths that are at least `from` and less than `until`, with their entries.
    #[boxed]
    pub async fn entries_between(
        &self,
        from: &str,
        until: &str,
        limit: usize,
    ) -> Result<Vec<(String, Entry)>> {
        let [from, until] = [from, until].map(|path| Bytes::copy_from_slice(path.as_bytes()));
        let (mut objects, mut entries) = (self.list(""), Vec::new());
        objects.diff = objects.diff.between(from, Some(until));
        while entries.len() < limit
            && let Some([_, Some(object)]) = objects.next().await?
        {
            entries.push((object.path.into(), object.entry));
        }
        Ok(entries)
    }

    /// Returns the totals of the paths that begin with `prefix`.
    #[boxed]
    pub async fn usage(&self, prefix: &str) -> Result<Usage> {
        Ok(braid_tree::usage(&*self.ranges, self.tree, prefix.as_bytes()).await?)
    }

    /// Returns the changes from this commit to a later one, of the paths that begin with `prefix`. Only this one may be a merge base.
    pub fn diff(&self, later: &Self, prefix: &str) -> CommitDiff {
        let diff =
            Diff::new(Arc::clone(&self.ranges), &self.pool, self.tree, later.tree).under(prefix.as_bytes());
        CommitDiff { diff, namespace: Arc::clone(&self.namespace) }
    }

    /// Like [`diff`](Self::diff), but equal content at another address is a change too.
    pub fn diff_with_addresses(&self, later: &Self, prefix: &str) -> CommitDiff {
        let diff = Diff::with_relocations(Arc::clone(&self.ranges), &self.pool, self.tree, later.tree);
        CommitDiff { diff: diff.under(prefix.as_bytes()), namespace: Arc::clone(&self.namespace) }
    }

    /// Returns whether a path that `selects` accepts and that is not in `known` changes from this commit to a later one. Only
    /// paths that begin with `prefix` are looked at.
    #[boxed]
    pub async fn changes_outside(
        &self,
        later: &Self,
        known: &PathFilter,
        (prefix, selects): (&str, &(dyn Fn(&str) -> bool + Sync)),
    ) -> Result<bool> {
        if known.is_all() {
            return Ok(false);
        }
        let (mut diff, mut scan) = (self.diff(later, prefix).diff, known.scan());
        while let Some(difference) = Box::pin(diff.next()).await? {
            let verdict = scan.test(&difference.key);
            match verdict.region.filter(|_| verdict.is_member).map(prefix_end) {
                Some(Some(end)) => diff.seek(&end),
                Some(None) => break,
                None if !verdict.is_member && selects(&String::from_utf8_lossy(&difference.key)) => {
                    return Ok(true);
                }
                None => {}
            }
        }
        Ok(false)
    }

    /// Returns the objects whose paths begin with `prefix`, as if they were added.
    pub fn list(&self, prefix: &str) -> CommitDiff {
        Self { tree: None, ..self.clone() }.diff(self, prefix)
    }
}

impl CommitDiff {
    /// Returns the next path's object before and after.
    pub async fn next(&mut self) -> Result<Option<[Option<Object>; 2]>> {
        let Some(found) = Box::pin(self.diff.next()).await? else { return Ok(None) };
        let object = |side: Option<Record>| {
            side.map(|record| Object::from_record(&record, &self.namespace)).transpose()
        };
        Ok(Some([object(found.left)?, object(found.right)?]))
    }

    /// Goes on at a path.
    pub fn seek(&mut self, path: &str) {
        self.diff.seek(path.as_bytes());
    }

    /// Goes on after the paths of a directory.
    pub fn skip(&mut self, directory: &str) {
        prefix_end(directory.as_bytes()).iter().for_each(|end| self.diff.seek(end));
    }
}
