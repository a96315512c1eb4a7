//! Uncommitted uploads at the destinations of an import. No commit has their data, so an import must not replace them.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::BranchSnapshot;
use braid_tree::{Bounds, Change, Record, TreeCursor, key_after, prefix_end};
use braid_types::{BranchName, ChecksumSource, Code, Error, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use super::gathered::ImportContent;

impl ImportContent {
    /// Fails if the import would discard an uncommitted upload of `branch`. It reads the uncommitted changes of the destinations.
    #[boxed]
    pub(super) async fn refuse_lost_uploads(
        &self,
        scene: &BranchSnapshot<'_>,
        branch: &BranchName,
    ) -> Result<()> {
        let BranchSnapshot { view, snapshot, .. } = scene;
        for bounds in self.destinations() {
            let mut changes = view.changes_within(snapshot, &bounds);
            let mut trees =
                [view.stack.base, self.tree].map(|tree| TreeCursor::new(Arc::clone(&view.ranges), tree));
            while let Some(Change { key, value }) = changes.try_next().await? {
                let Some(value) = value else { continue };
                let record = Record { key, value };
                if may_be_upload(&record)? && !has_data_of(&mut trees, &record).await? {
                    return Err(would_discard(branch, &String::from_utf8_lossy(&record.key)));
                }
            }
        }
        Ok(())
    }

    fn destinations(&self) -> Vec<Bounds> {
        let directories = self.replaced.iter().map(|prefix| Bounds {
            from: Some(Bytes::copy_from_slice(prefix.as_bytes())),
            until: prefix_end(prefix.as_bytes()),
        });
        let paths = self
            .beside
            .iter()
            .map(|(path, _)| Bounds { from: Some(path.clone()), until: Some(key_after(path)) });
        directories.chain(paths).collect()
    }
}

/// The data of imports and links stays in its bucket, and the marker of a directory has none.
fn may_be_upload(record: &Record) -> Result<bool> {
    let entry = record.entry_view()?;
    let is_marker = entry.size == 0 && record.key.ends_with(b"/");
    Ok(!is_marker && entry.checksum_source() == ChecksumSource::Unknown)
}

/// Returns whether one of the trees has the record's address at its path.
async fn has_data_of(trees: &mut [TreeCursor], record: &Record) -> Result<bool> {
    for tree in trees {
        if let Some(found) = tree.find(&record.key).await?
            && found.entry_view()?.address == record.entry_view()?.address
        {
            return Ok(true);
        }
    }
    Ok(false)
}

fn would_discard(branch: &BranchName, path: &str) -> Error {
    let message = format!(
        "the import would discard '{path}', which is uncommitted on branch '{branch}': commit or reset the changes in its \
         destination first"
    );
    Error::new(Code::DirtyBranch, branch.as_str(), message)
}
