//! Comparison of what an import has listed with what its branch has, so that unchanged objects keep their entries.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, View};
use braid_kv::Snapshot;
use braid_tree::{Change, Cursor, EntryView, Record, TreeCursor, TreeError, TreeId};
use braid_types::Result;
use futures::{Stream, TryStreamExt};

use super::gathered::ImportContent;
use super::record::ImportChanges;

/// Number of a branch's records that are skipped one by one, before a seek skips the rest.
const STEPS_BEFORE_SEEK: usize = 256;

/// An import, as it applies to one state of its branch.
#[derive(Debug, Clone)]
pub(super) struct ComparedImport {
    /// The listed objects. Those that have not changed have the entries of the branch.
    pub(super) gathered: ImportContent,
    /// Number of objects that the branch has at the destinations.
    pub(super) replaced: u64,
    changes: ImportChanges,
}

impl ComparedImport {
    /// Returns whether the import would leave the branch as it is.
    pub(super) fn is_unchanged(&self) -> bool {
        self.changes.kept == self.gathered.objects && self.changes.kept == self.replaced
    }

    /// Returns whether each object that is unchanged in another view has the entry that it has there.
    pub(super) async fn keeps_entries_of(&self, view: &View, snapshot: &Arc<dyn Snapshot>) -> Result<bool> {
        let mut changes = ImportChanges::default();
        let mut differing = Box::pin(kept_entries(self.gathered.tree, view, snapshot, &mut changes));
        let first = differing.try_next().await?;
        Ok(first.is_none())
    }

    pub(super) fn changes(&self, is_published: bool) -> ImportChanges {
        ImportChanges { is_skipped: !is_published, ..self.changes }
    }
}

/// Compares an import with a view of its branch. The cost follows the size of the import, and is small for new destinations.
#[boxed]
pub(super) async fn compare_import(
    context: &Context,
    repository: &RepositoryRecord,
    listed: &ImportContent,
    view: &View,
    snapshot: &Arc<dyn Snapshot>,
) -> Result<ComparedImport> {
    let replaced = listed.count_replaced(view, snapshot).await?;
    let mut changes = ImportChanges::default();
    if replaced == 0 {
        return Ok(ComparedImport { gathered: listed.clone(), replaced, changes });
    }
    let format = context.tree_format(repository)?;
    let kept = Box::pin(kept_entries(listed.tree, view, snapshot, &mut changes));
    let tree = braid_tree::fold(&view.ranges, context.pool(), &format, listed.tree, kept).await?.tree;
    let gathered = listed.with_tree(&*view.ranges, tree).await?;
    Ok(ComparedImport { gathered, replaced, changes })
}

/// Yields the entries of a view that replace those of the `listed` tree, and counts the changes.
fn kept_entries<'a>(
    listed: TreeId,
    view: &View,
    snapshot: &Arc<dyn Snapshot>,
    changes: &'a mut ImportChanges,
) -> impl Stream<Item = Result<Change, TreeError>> + Send + use<'a> {
    let mut listed = TreeCursor::new(Arc::clone(&view.ranges), listed);
    let mut present = view.cursor(snapshot);
    async_stream::try_stream! {
        let mut ahead = None;
        while let Some(new) = listed.next().await? {
            ahead = first_from(&mut *present, ahead, &new.key).await?;
            let Some(old) = &ahead else { break };
            if old.key != new.key {
                continue;
            }
            if !is_same_data(&old.entry_view()?, &new.entry_view()?) {
                changes.losing_attributes += u64::from(!old.entry()?.metadata.is_empty());
                continue;
            }
            changes.kept += 1;
            if old.value != new.value {
                yield Change { key: new.key, value: Some(old.value.clone()) };
            }
        }
    }
}

/// Returns the first record at or after `path`. `last` is the cursor's latest record, unless it has not begun.
async fn first_from(
    cursor: &mut dyn Cursor,
    mut last: Option<Record>,
    path: &[u8],
) -> Result<Option<Record>, TreeError> {
    if last.is_some() {
        for _ in 0..STEPS_BEFORE_SEEK {
            match &last {
                Some(record) if record.key < path => last = cursor.next().await?,
                _ => return Ok(last),
            }
        }
    }
    cursor.seek(path).await?;
    cursor.next().await
}

fn is_same_data(old: &EntryView<'_>, new: &EntryView<'_>) -> bool {
    (old.address, old.size, old.checksum) == (new.address, new.size, new.checksum)
}
