//! Committing a folder's changes.
//!
//! The changes are uploaded to a dedicated hidden branch that starts at the recorded commit. They are then
//! committed and merged in one step, so readers of the branch see all of them or none, however many there
//! are. After an interrupt, files already on the hidden branch are not uploaded again.

use std::collections::{BTreeMap, BTreeSet};

use braid_client::{
    CommitBranch, CommitInfo, CommitSet, Copy, CreateBranch, DiffBranch, DiffEntry, DiffItem, Entries, Merge,
    MergeStrategy, Operation, Removal, ResetScope, SetMember, UploadOptions,
};
use braid_types::{
    BranchName, COMBINED_KEY, Code, CommitId, Error, ObjectPath, PathPrefix, RefExpression, limits,
    upload_branch,
};
use futures::TryStreamExt;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{
    Attributes, LocalFile, Meter, Outcome, Parallel, Sending, Skip, Tally, UploadLog, send_files,
};
use crate::working_copy::WorkingCopy;
use crate::working_copy::attributes::{Carried, attributes_of};
use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::compare::{Likeness, Pair};
use crate::working_copy::copies::Copies;
use crate::working_copy::link::Source;
use crate::working_copy::remote::{self, named, path_of};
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
    /// [`Failure::Unfit`] if it follows a tag or a commit, or if a clone or a checkout must be finished first.
    pub(crate) async fn branch(&self) -> Result<BranchName, Failure> {
        let (client, source) = (&self.client, &self.link.source);
        if let Some(way_out) =
            self.way_out().filter(|_| !matches!(&*self.link.unfinished, "" | "commit" | "pull"))
        {
            return Err(Failure::Unfit(way_out));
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

    /// Commits `changes`, with what some of the files carry over. The caller must then call
    /// [`Self::take_commit`].
    ///
    /// # Errors
    /// [`Failure::Unfit`] if a file cannot be uploaded, or if the branch changed the same paths meanwhile.
    /// Nothing is committed then.
    pub(crate) async fn publish(
        &mut self,
        branch: &BranchName,
        (changes, carried, copies): (&Changes, &Carried, &Copies),
        text: Text,
        parallel: Parallel,
        (tally, console): (&mut Tally, &mut Console),
    ) -> Result<CommitInfo, Failure> {
        let upload = self.upload_branch(branch).await?;
        self.copy_renamed(&upload, copies, carried).await?;
        let attributes = &carried.kept;
        let staged = self.staged(&upload, changes, attributes, console).await?;
        for path in &staged {
            let Some(original) = copies.renamed.get(path) else { continue };
            let path = format!("{}{path}", self.link.source.prefix);
            tally.take_buffered(Outcome::Copied { path, size: original.stamp.size }, console).await?;
        }
        console.flush().await?;
        let mut missing = changes.clone();
        missing.retain(|path, _| !staged.contains(path));
        Box::pin(self.copy_duplicates(
            &upload,
            (copies, carried),
            &mut missing,
            parallel,
            (&mut *tally, &mut *console),
        ))
        .await?;
        self.send(&upload, &missing, attributes, parallel, tally, console).await?;
        if tally.failed() > 0 {
            let message =
                "nothing was committed, because some files could not be uploaded: run `braid commit` again";
            return Err(Failure::Unfit(message.into()));
        }
        self.merge(branch, &upload, text).await
    }

    /// Moves the rows of the committed `changes` on, so that an edit during the upload is a change and no
    /// conflict. Returns whether the folder is then at the commit, which may follow commits of others.
    pub(crate) async fn take_commit(
        &mut self,
        commit: &CommitInfo,
        changes: &Changes,
    ) -> Result<bool, Failure> {
        let uploaded = self.find_uploaded_commit(commit).await?;
        self.drop_upload().await;
        let targets = remote::changes(&self.client, &self.link.source, &self.link.commit, &uploaded).await?;
        // A file that goes may make room for an object that was left out.
        let is_all = uploaded == commit.id
            && self.index.is_complete
            && targets.keys().all(|path| changes.contains_key(path));
        (self.index.toward, self.is_unsaved) = (Some(uploaded), true);
        for (path, target) in targets {
            let Some(change) = changes.get(&path) else { continue };
            self.written.extend(change.stamp().map(|stamp| (path.clone(), stamp)));
            self.index.set(path, target);
        }
        match is_all {
            true => self.arrive(self.link.source.clone(), commit.id)?,
            false => self.save_index(),
        }
        Ok(is_all)
    }

    /// Returns the commit that has the files as they were uploaded. That is not `commit` if the server has combined them with changes
    /// that came meanwhile. A row with the combined version would let the next commit undo those.
    async fn find_uploaded_commit(&self, commit: &CommitInfo) -> Result<CommitId, Error> {
        match &self.index.upload {
            Some(name) if commit.commit.metadata.contains_key(COMBINED_KEY) => {
                let upload = BranchName::new(name.clone())?;
                Ok(self.client.get_branch(&self.link.source.repository, &upload).await?.commit_id)
            }
            _ => Ok(commit.id),
        }
    }

    /// Fails in the cases where the merge would fail after the upload. Changes nothing.
    pub(crate) async fn check_branch(&self, branch: &BranchName) -> Result<(), Failure> {
        let repository = &self.link.source.repository;
        // A protected branch would take the merge by which a working copy commits.
        if self.client.get_branch(repository, branch).await?.is_protected == Some(true) {
            let message = format!(
                "cannot commit to protected branch '{branch}' of repository '{repository}': merge into it instead. \
                 `braid checkout -b NAME` starts a branch for this folder's changes"
            );
            return Err(Error::new(Code::ProtectedBranch, branch.as_str(), message).into());
        }
        match self.uncommitted(branch).try_next().await? {
            None => Ok(()),
            Some(change) => {
                let path = path_of(&change);
                let message = format!(
                    "branch '{branch}' has uncommitted changes on the server, such as '{path}': \
                     `braid commit braid://{repository}/{branch} -m MESSAGE` commits them"
                );
                Err(Error::new(Code::DirtyBranch, branch.as_str(), message).into())
            }
        }
    }

    /// Returns the hidden branch to upload changes to. Reuses that of an interrupted commit if it starts at
    /// the recorded commit.
    async fn upload_branch(&mut self, target: &BranchName) -> Result<BranchName, Failure> {
        let repository = self.link.source.repository.clone();
        if let Some(name) = self.index.upload.clone() {
            let name = BranchName::new(name)?;
            match self.client.get_branch(&repository, &name).await {
                Ok(found) if found.commit_id == self.link.commit => return Ok(name),
                _ => self.drop_upload().await,
            }
        }
        let name = upload_branch::name(self.random.bytes(), target)?;
        // Recorded first: a branch that no index knows is never deleted.
        self.index.upload = Some(name.as_str().to_owned());
        self.save_index();
        let source = named(&self.link.commit)?;
        self.client
            .create_branch(CreateBranch { repository, name: name.clone(), source, hidden: true })
            .await?;
        Ok(name)
    }

    /// Deletes the hidden branch, if there is one. A failure is ignored: a leftover branch is harmless.
    pub(crate) async fn drop_upload(&mut self) {
        if let Some(Ok(name)) = self.index.upload.clone().map(BranchName::new) {
            let _ = self.client.delete_branch(&self.link.source.repository, &name).await;
            (self.index.upload, self.is_unsaved) = (None, true);
        }
    }

    /// Returns the paths whose changes are already on the hidden branch, and undoes its changes of paths that `changes` lacks.
    async fn staged(
        &self,
        upload: &BranchName,
        changes: &Changes,
        attributes: &BTreeMap<String, Attributes>,
        console: &mut Console,
    ) -> Result<BTreeSet<String>, Failure> {
        let prefix = &self.link.source.prefix;
        let (mut staged, mut stale, mut pairs) = (BTreeSet::new(), Vec::new(), Vec::new());
        let mut items = self.uncommitted(upload);
        while let Some(DiffItem::Entry(entry)) = items.try_next().await? {
            let path = entry.path.as_str().strip_prefix(prefix.as_str()).unwrap_or_default().to_owned();
            match (changes.get(&path).map(Change::stamp), &entry.right) {
                (Some(None), None) => drop(staged.insert(path.clone())),
                (Some(Some(stamp)), Some(object)) => {
                    let (version, wanted) = (Version::of(&object.entry), attributes.get(&path).cloned());
                    let has_metadata =
                        attributes_of(&object.entry).metadata == wanted.unwrap_or_default().metadata;
                    if has_metadata && version.modified == stamp.modified_seconds() {
                        pairs.push(Pair { path: path.clone(), stamp, version });
                    }
                }
                _ => {}
            }
            if !changes.contains_key(&path) {
                stale.push(self.build_undoing(entry)?);
            }
        }
        let take = |pair: Pair, likeness| staged.extend((likeness == Likeness::Same).then_some(pair.path));
        let meter = |bytes| Meter::start(console, Some(bytes));
        self.comparer(RefExpression::parse(upload.as_str())?).compare_all(pairs, meter, take).await?;
        self.undo(upload, &stale).await?;
        Ok(staged)
    }

    /// Returns the operation that gives a changed path of the hidden branch its committed state again.
    fn build_undoing(&self, DiffEntry { path, left, .. }: DiffEntry) -> Result<Operation, Error> {
        if left.is_none() {
            return Ok(Operation::Delete(Removal { path, if_etag: None, if_generation: None }));
        }
        Ok(Operation::Copy(Copy {
            reference: Some(named(&self.link.commit)?),
            source: path.clone(),
            path,
            metadata: None,
            if_absent: false,
            if_etag: None,
            if_generation: None,
        }))
    }

    /// A reset takes a call for each path, so it is only for those that a batch cannot restore, such as erased objects.
    async fn undo(&self, upload: &BranchName, undoings: &[Operation]) -> Result<(), Error> {
        for refused in self.stage_all(upload, undoings).await? {
            let path = match refused {
                Operation::Put(link) => link.path,
                Operation::Delete(removal) => removal.path,
                Operation::Copy(copy) => copy.path,
            };
            self.client.reset_branch(&self.link.source.repository, upload, ResetScope::Path(path)).await?;
        }
        Ok(())
    }

    pub(super) fn uncommitted(&self, branch: &BranchName) -> Entries<DiffItem> {
        let (repository, branch) = (self.link.source.repository.clone(), branch.clone());
        self.client.diff_branch(DiffBranch {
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
        changes: &Changes,
        attributes: &BTreeMap<String, Attributes>,
        parallel: Parallel,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let Source { repository, prefix, .. } = &self.link.source;
        let (mut files, mut gone, mut by_object) = (Vec::new(), Vec::new(), BTreeMap::new());
        for (path, change) in changes {
            let object = ObjectPath::new(format!("{prefix}{path}"))?;
            match change.stamp() {
                Some(Stamp { size, .. }) => {
                    by_object.extend(attributes.get(path).map(|own| (object.clone(), own.clone())));
                    files.push((object, LocalFile { path: self.folder.join(path), size, follow: false }));
                }
                None => gone.push(object),
            }
        }
        let bytes = files.iter().map(|(_, file)| file.size).sum();
        let limit = parallel.limit();
        let sending = Sending {
            client: self.client.limited_by(&limit),
            repository,
            branch: upload,
            content_type: None,
            options: UploadOptions::default(),
            attributes: by_object,
            dry_run: false,
            skip: Skip::Nothing,
            notes_times: true,
            meter: Meter::start(console, Some(bytes)),
            limit,
            log: UploadLog::default(),
        };
        let sent = Box::pin(send_files(&sending, files, tally, console)).await;
        console.bar.finish_and_clear();
        sent?;
        for gone in gone.chunks(limits::TRANSACTION_OPERATIONS) {
            self.client.delete_objects(repository, upload, gone.to_vec()).await?;
        }
        Ok(())
    }

    /// Commits the hidden branch and merges it, atomically.
    async fn merge(
        &self,
        branch: &BranchName,
        upload: &BranchName,
        text: Text,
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
            choices: Vec::new(),
        };
        let members = vec![SetMember::Commit(commit), SetMember::Merge(merge)];
        match self.client.commit_set(CommitSet { members }).await {
            Ok(mut commits) => Ok(commits.pop().expect("there is a commit for each member")),
            Err(error) if error.code() == Code::MergeConflict => Err(Failure::Unfit(format!(
                "'{branch}' changed the same paths meanwhile, so nothing was committed: `braid pull` shows which"
            ))),
            Err(error) => Err(error.into()),
        }
    }
}
