//! Committing a folder's changes.
//!
//! The changes are uploaded to a dedicated hidden branch that starts at the recorded commit. They are then
//! committed and merged in one step, so readers of the branch see all of them or none, however many there
//! are. After an interrupt, files already on the hidden branch are not uploaded again.

use std::collections::{BTreeMap, BTreeSet};

use braid_client::{
    Client, CommitBranch, CommitInfo, CommitSet, CreateBranch, DiffBranch, DiffItem, Entries, Merge,
    MergeStrategy, ResetScope, SetMember, UploadOptions,
};
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, limits};
use futures::TryStreamExt;
use tokio::sync::Semaphore;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{LocalFile, Meter, Sending, Skip, Tally, UploadLog, send_files};
use crate::working_copy::WorkingCopy;
use crate::working_copy::bring::UpdateContext;
use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::index::Row;
use crate::working_copy::link::{LINK_FILE, Source};
use crate::working_copy::remote::named;
use crate::working_copy::scan::has_data;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// The message and metadata of a commit.
#[derive(Debug, Clone)]
pub(crate) struct Text {
    pub(crate) message: String,
    pub(crate) metadata: BTreeMap<String, String>,
}

impl WorkingCopy {
    /// Returns the branch that the folder follows.
    ///
    /// # Errors
    /// [`Failure::Unfit`] if it follows a tag or a commit, or if an unfinished operation must be completed
    /// first.
    pub(crate) async fn branch(&self, client: &Client) -> Result<BranchName, Failure> {
        let source = &self.link.source;
        let unfinished = self.link.unfinished.as_str();
        if !matches!(unfinished, "" | "commit") {
            return Err(Failure::Unfit(format!(
                "the last {unfinished} was interrupted: `braid pull` finishes it"
            )));
        }
        let no_branch = || {
            Failure::Unfit(format!(
                "cannot commit to '{}', which is not a branch: `braid checkout BRANCH` switches to one",
                source.reference
            ))
        };
        let branch = BranchName::new(source.reference.text()).map_err(|_| no_branch())?;
        match client.get_branch(&source.repository, &branch).await {
            Err(error) if error.code() == Code::BranchNotFound => Err(no_branch()),
            Err(error) => Err(error.into()),
            Ok(_) => Ok(branch),
        }
    }

    /// Commits the folder's `changes` since the recorded commit. The caller must then update the folder to
    /// the new commit.
    ///
    /// # Errors
    /// `dirty_branch`, `protected_branch`; [`Failure::Unfit`] if a file cannot be uploaded, or if the branch changed the same
    /// paths meanwhile. Nothing is committed then.
    pub(crate) async fn publish(
        &mut self,
        branch: &BranchName,
        changes: &Changes,
        text: Text,
        means: &UpdateContext<'_>,
        (tally, console): (&mut Tally, &mut Console),
    ) -> Result<CommitInfo, Failure> {
        self.check_branch(branch, means.client).await?;
        let upload = self.upload_branch(means).await?;
        let staged = self.staged(&upload, changes, means).await?;
        let is_missing = |(path, _): &(&String, &Change)| !staged.contains(*path);
        let missing: Vec<(&String, &Change)> = changes.iter().filter(is_missing).collect();
        self.send(&upload, &missing, means, tally, console).await?;
        if tally.failed() > 0 {
            let message =
                "nothing was committed, because some files could not be uploaded: run `braid commit` again";
            return Err(Failure::Unfit(message.into()));
        }
        let commit = self.merge(branch, &upload, text, means.client).await?;
        self.sent =
            changes.iter().filter_map(|(path, change)| Some((path.clone(), change.stamp()?))).collect();
        self.drop_upload(means.client).await;
        Ok(commit)
    }

    /// Fails early in the cases where the merge would fail after the upload.
    async fn check_branch(&self, branch: &BranchName, client: &Client) -> Result<(), Failure> {
        let Source { repository, prefix, .. } = &self.link.source;
        // A protected branch accepts merges but not commits. This call deletes nothing, but is rejected as a
        // commit would be.
        let nothing = ObjectPath::new(format!("{prefix}{LINK_FILE}"))?;
        match client.delete_object_if_generation(repository, branch, &nothing, 0).await {
            Err(error) if error.code() != Code::PreconditionFailed => return Err(error.into()),
            _ => {}
        }
        match self.uncommitted(branch, client).try_next().await? {
            None => Ok(()),
            Some(change) => {
                let path = path_of(&change);
                let message =
                    format!("branch '{branch}' has someone else's uncommitted changes, such as '{path}'");
                Err(Error::new(Code::DirtyBranch, branch.as_str(), message).into())
            }
        }
    }

    /// Returns the hidden branch to upload changes to. Reuses that of an interrupted commit if it starts at
    /// the recorded commit.
    async fn upload_branch(&mut self, means: &UpdateContext<'_>) -> Result<BranchName, Failure> {
        let repository = self.link.source.repository.clone();
        if let Some(name) = self.index.upload.clone() {
            let name = BranchName::new(name)?;
            match means.client.get_branch(&repository, &name).await {
                Ok(found) if found.commit_id == self.link.commit => return Ok(name),
                _ => self.drop_upload(means.client).await,
            }
        }
        let name = BranchName::new(format!("working-copy-{}", hex::encode(means.random.bytes::<8>())))?;
        let source = named(&self.link.commit)?;
        means
            .client
            .create_branch(CreateBranch { repository, name: name.clone(), source, hidden: true })
            .await?;
        self.index.upload = Some(name.as_str().to_owned());
        self.save_index();
        Ok(name)
    }

    /// Deletes the hidden branch, if there is one. A failure is ignored: a leftover branch is harmless.
    pub(crate) async fn drop_upload(&mut self, client: &Client) {
        if let Some(Ok(name)) = self.index.upload.take().map(BranchName::new) {
            let _ = client.delete_branch(&self.link.source.repository, &name).await;
            self.save_index();
        }
    }

    /// Returns the paths whose changes are already on the hidden branch, and resets its other changes.
    async fn staged(
        &self,
        upload: &BranchName,
        changes: &Changes,
        means: &UpdateContext<'_>,
    ) -> Result<BTreeSet<String>, Failure> {
        let (mut staged, now) = (BTreeSet::new(), means.clock.now());
        let prefix = self.link.source.prefix.as_str();
        let mut items = self.uncommitted(upload, means.client);
        while let Some(DiffItem::Entry(entry)) = items.try_next().await? {
            let path = entry.path.as_str().strip_prefix(prefix).unwrap_or_default();
            let version = entry.right.map(|object| Version::of(&object.entry));
            let is_staged = match (changes.get(path), version) {
                (Some(Change::Removed), None) => true,
                (Some(Change::Added(stamp) | Change::Modified(stamp)), Some(version)) => {
                    version.modified == stamp.modified_seconds()
                        && has_data(&self.folder, path, &Row { version, seen: None }, stamp, now).await?
                }
                _ => false,
            };
            if is_staged {
                staged.insert(path.to_owned());
            } else {
                let (repository, scope) = (&self.link.source.repository, ResetScope::Path(entry.path));
                means.client.reset_branch(repository, upload, scope).await?;
            }
        }
        Ok(staged)
    }

    fn uncommitted(&self, branch: &BranchName, client: &Client) -> Entries<DiffItem> {
        let (repository, branch) = (self.link.source.repository.clone(), branch.clone());
        client.diff_branch(DiffBranch {
            repository,
            branch,
            prefix: PathPrefix::default(),
            delimiter: None,
            after: None,
        })
    }

    async fn send(
        &self,
        upload: &BranchName,
        changes: &[(&String, &Change)],
        means: &UpdateContext<'_>,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let Source { repository, prefix, .. } = &self.link.source;
        let (mut files, mut gone) = (Vec::new(), Vec::new());
        for (path, change) in changes {
            let object = ObjectPath::new(format!("{prefix}{path}"))?;
            match change.stamp() {
                Some(Stamp { size, .. }) => {
                    files.push((object, LocalFile { path: self.folder.join(path), size, follow: false }));
                }
                None => gone.push(object),
            }
        }
        let bytes = files.iter().map(|(_, file)| file.size).sum();
        let sending = Sending {
            client: means.client,
            repository,
            branch: upload,
            content_type: None,
            options: UploadOptions::default(),
            skip: Skip::Nothing,
            notes_times: true,
            meter: Meter::start(console, Some(bytes)),
            parallel: means.parallel,
            permits: Semaphore::new(means.parallel),
            log: UploadLog::default(),
        };
        let sent = Box::pin(send_files(&sending, files, tally, console)).await;
        console.bar.finish_and_clear();
        sent?;
        for gone in gone.chunks(limits::TRANSACTION_OPERATIONS) {
            means.client.delete_objects(repository, upload, gone.to_vec()).await?;
        }
        Ok(())
    }

    /// Commits the hidden branch and merges it, atomically.
    async fn merge(
        &self,
        branch: &BranchName,
        upload: &BranchName,
        text: Text,
        client: &Client,
    ) -> Result<CommitInfo, Failure> {
        let repository = self.link.source.repository.clone();
        let Text { message, metadata } = text;
        let commit = CommitBranch {
            repository: repository.clone(),
            branch: upload.clone(),
            message: message.clone(),
            metadata: metadata.clone(),
            allow_empty: false,
            date: None,
        };
        let merge = Merge {
            repository,
            source: RefExpression::parse(upload.as_str())?,
            destination: branch.clone(),
            strategy: MergeStrategy::Refuse,
            message: Some(message),
            metadata,
            squash: true,
            allow_empty: false,
        };
        let members = vec![SetMember::Commit(commit), SetMember::Merge(merge)];
        match client.commit_set(CommitSet { members }).await {
            Ok(mut commits) => Ok(commits.pop().expect("there is a commit for each member")),
            Err(error) if error.code() == Code::MergeConflict => Err(Failure::Unfit(format!(
                "'{branch}' changed the same paths meanwhile, so nothing was committed: `braid pull` shows which"
            ))),
            Err(error) => Err(error.into()),
        }
    }
}

fn path_of(item: &DiffItem) -> &str {
    match item {
        DiffItem::Entry(entry) => entry.path.as_str(),
        DiffItem::CommonPrefix(changes) => changes.prefix.as_str(),
    }
}
