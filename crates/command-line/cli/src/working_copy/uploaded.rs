//! Committing changes that are on the branch already, as after `braid put` of the folder.

use braid_client::{
    CommitBranch, CommitInfo, DiffItem, ExpectedState, GetChangesDigest, HeadChange, Publish,
};
use braid_types::{BranchName, Code, RefExpression};
use futures::TryStreamExt;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::Meter;
use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::compare::{Likeness, Pair};
use crate::working_copy::link::Source;
use crate::working_copy::version::Version;
use crate::working_copy::{Text, WorkingCopy};

impl WorkingCopy {
    /// Returns the digest of the branch's uncommitted changes, if they are exactly `changes`.
    pub(crate) async fn uploaded(
        &self,
        branch: &BranchName,
        changes: &Changes,
        console: &mut Console,
    ) -> Result<Option<String>, Failure> {
        let Source { repository, prefix, .. } = &self.link.source;
        // Asked first: if the changes become others before the listing, the commit that expects it is refused.
        let request = GetChangesDigest::new(repository.clone(), branch.clone());
        let digest = match self.client.get_changes_digest(request).await {
            Ok(found) if found.count == changes.len() as u64 => found.digest,
            Err(error) if error.code() != Code::PermissionDenied => return Err(error.into()),
            _ => return Ok(None),
        };
        let (mut items, mut pairs, mut same) = (self.uncommitted(branch), Vec::new(), 0);
        while let Some(DiffItem::Entry(entry)) = items.try_next().await? {
            let Some(path) = entry.path.as_str().strip_prefix(prefix.as_str()) else { return Ok(None) };
            match (changes.get(path).map(Change::stamp), &entry.right) {
                (Some(None), None) => same += 1,
                (Some(Some(stamp)), Some(object)) => {
                    pairs.push(Pair { path: path.to_owned(), stamp, version: Version::of(&object.entry) });
                }
                _ => return Ok(None),
            }
        }
        let take = |_, likeness| same += usize::from(likeness == Likeness::Same);
        let meter = |bytes| Meter::start(console, Some(bytes));
        self.comparer(RefExpression::parse(branch.as_str())?).compare_all(pairs, meter, take).await?;
        Ok(digest.filter(|_| same == changes.len()))
    }

    /// Commits the branch, unless it has moved or its changes no longer have this digest. The caller must then call
    /// [`Self::take_commit`].
    pub(crate) async fn commit_uploaded(
        &self,
        branch: &BranchName,
        digest: String,
        Text { message, metadata }: Text,
    ) -> Result<CommitInfo, Failure> {
        let (repository, branch) = (self.link.source.repository.clone(), branch.clone());
        let commit = CommitBranch { repository, branch, message, metadata, allow_empty: false, date: None };
        let mut expected = ExpectedState::default();
        (expected.head_commit_id, expected.changes_digest) = (Some(self.link.commit), Some(digest));
        Ok(self.client.publish(Publish::new(HeadChange::Commit(commit), expected)).await?)
    }
}
