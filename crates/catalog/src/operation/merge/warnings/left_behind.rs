//! Files that a merge leaves in a directory which the other side moved.
//!
//! As for [hidden directories](crate::operation::merge::warnings::hidden_directories), the commit names no path, because its readers may not be allowed to see it.
//! It names the commits that were merged, from which the paths are found again.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{CommitId, RepositoryName, Result};

use crate::context::Context;
use crate::model::commit_text::CommitText;
use crate::operation::merge::disputes::erased_data::ErasedRecords;
use crate::operation::merge::disputes::moves::{LeftBehind, MoveSearch};
use crate::operation::merge::scan::changed_ranges::ChangedRanges;
use crate::operation::merge::sides::Sides;

/// The metadata key of a merge, a revert or a cherry-pick that leaves new files in a moved directory. Its value has the ids of the
/// base and of the source.
pub const LEFT_BEHIND_KEY: &str = ".braid.merge.left-behind";

pub(crate) fn note_left_behind(sides: Sides, files: &[LeftBehind], text: &mut CommitText) {
    text.metadata.remove(LEFT_BEHIND_KEY);
    if !files.is_empty() {
        let [base, _, source] = sides.commits.map(|id| id.map(|id| id.to_hex()).unwrap_or_default());
        text.metadata.insert(LEFT_BEHIND_KEY.to_owned(), format!("{base} {source}"));
    }
}

impl Context {
    /// Returns a visible file of each moved directory in which a commit leaves some. With several merge bases, some may be missing.
    #[boxed]
    pub async fn left_behind(&self, repository: &RepositoryName, id: CommitId) -> Result<Vec<LeftBehind>> {
        let commit = self.created_commit(repository, id).await?;
        let merged = commit.metadata.get(LEFT_BEHIND_KEY).and_then(|ids| ids.split_once(' '));
        let Some(((base, source), destination)) = merged.zip(commit.parents.first()) else {
            return Ok(Vec::new());
        };
        let mut trees = [None; 3];
        for (tree, id) in trees.iter_mut().zip([base.parse()?, *destination, source.parse()?]) {
            *tree = self.created_commit(repository, id).await?.metarange;
        }
        let repository = self.repository(repository).await?;
        let ranges = self.ranges(&repository).await?;
        let memory = Arc::new(self.merge_memory());
        let changed = Arc::new(ChangedRanges::new(&*ranges, trees, &memory).await?);
        let erased = ErasedRecords::of(self, &repository);
        let mut search = MoveSearch::new(&ranges, &self.merge_pool, trees, &changed, &memory, erased);
        search.scan().await?;
        let mut files = search.finish().await?.left_behind;
        files
            .retain(|file| self.visible.contains(&file.path) && self.visible.shows_directory(&file.moved_to));
        Ok(files)
    }
}
