//! Directories that a merge hides behind files of their names.
//!
//! The commit only says that there are some, because its readers may not be allowed to see their names. So a retried, forwarded or
//! previewed request learns of them too, and no other merge pays for finding the names.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, NameClashes, RangeStore, TreeId, hides_directory};
use braid_types::{CommitId, RepositoryName, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::model::commit_text::CommitText;

/// The metadata key of a merge, a revert or a cherry-pick after which a file hides a directory.
pub const HIDES_DIRECTORIES_KEY: &str = ".braid.merge.hides-directories";

/// Number of a commit's changes in which names are looked for.
const SEARCHED_CHANGES: usize = 1_000_000;

/// Marks the commit that leads from one tree to the other, if it hides a directory of one of these names.
pub(crate) async fn note_hidden_directories(
    ranges: &Arc<dyn RangeStore>,
    trees: [TreeId; 2],
    names: &[Bytes],
    text: &mut CommitText,
) -> Result<()> {
    text.metadata.remove(HIDES_DIRECTORIES_KEY);
    for name in names {
        if becomes_hidden(ranges, trees, name).await? {
            text.metadata.insert(HIDES_DIRECTORIES_KEY.to_owned(), "true".to_owned());
            break;
        }
    }
    Ok(())
}

async fn becomes_hidden(
    ranges: &Arc<dyn RangeStore>,
    [before, after]: [TreeId; 2],
    name: &[u8],
) -> Result<bool> {
    Ok(hides_directory(ranges, after, name).await? && !hides_directory(ranges, before, name).await?)
}

impl Context {
    /// Returns the first visible names of the directories that a commit hides, and its first parent does not.
    #[boxed]
    pub async fn hidden_directories(
        &self,
        repository: &RepositoryName,
        id: CommitId,
        limit: usize,
    ) -> Result<Vec<String>> {
        let commit = self.created_commit(repository, id).await?;
        let Some(&parent) = commit.parents.first() else { return Ok(Vec::new()) };
        let (before, after) = (self.created_commit(repository, parent).await?.metarange, commit.metarange);
        let ranges = self.ranges(&self.repository(repository).await?).await?;
        let mut changes = Diff::new(Arc::clone(&ranges), self.pool(), before, after);
        let (mut clashes, mut names) = (NameClashes::new(&ranges, self.pool(), before), Vec::new());
        for _ in 0..SEARCHED_CHANGES {
            let Some(change) = changes.next().await? else { break };
            if change.left.is_none() {
                clashes.add(change.key).await?;
            }
        }
        for key in clashes.finish().await? {
            let name = String::from_utf8_lossy(&key);
            if names.len() < limit
                && self.visible.contains(&name)
                && becomes_hidden(&ranges, [before, after], &key).await?
            {
                names.push(name.into_owned());
            }
        }
        Ok(names)
    }
}
