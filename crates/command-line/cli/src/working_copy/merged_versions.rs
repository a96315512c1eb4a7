//! Fetching the versions that a file's rows are merged from.

use std::fs::File;

use braid_client::Log;
use braid_types::{Code, CommitId, Error, ObjectPath};
use futures::TryStreamExt;

use crate::transfer::{Meter, TransferError};
use crate::working_copy::WorkingCopy;
use crate::working_copy::remote::named;
use crate::working_copy::version::Version;

/// Number of a file's latest changes before which its base is looked for.
const MAX_SEARCHED_CHANGES: u32 = 20;

const UNKNOWN_BASE: &str = "the version that your file came from is not known";

impl WorkingCopy {
    /// Downloads the version that the file at `path` came from, which is none if the user has added it, and the one in `commit`.
    ///
    /// # Errors
    /// [`TransferError::File`] if one of them is unknown, expired, erased or denied.
    pub(super) async fn fetch_versions(
        &self,
        path: &str,
        commit: &CommitId,
        meter: &Meter,
    ) -> Result<(Option<File>, File), TransferError> {
        let object = ObjectPath::existing(format!("{}{path}", self.link.source.prefix))?;
        let base = match self.index.rows.get(path) {
            Some(row) => {
                let holder = self.find_base(&object, &row.version, commit).await?;
                let fetched = self.fetch_temporary(&object, &holder, meter).await;
                Some(fetched.map_err(explain_missing_base)?)
            }
            None => self.check_added(&object).await.map(|()| None)?,
        };
        Ok((base, self.fetch_temporary(&object, commit, meter).await?))
    }

    /// A file may have lost its row with its commit. A merge without a base would then bring back what the branch has deleted.
    async fn check_added(&self, object: &ObjectPath) -> Result<(), TransferError> {
        match self.stat_version(object, &self.link.commit).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(()),
            Err(error) => Err(explain_missing_base(error.into())),
            Ok(_) => Err(TransferError::file(UNKNOWN_BASE)),
        }
    }

    /// Returns a commit that has `base`. That is the folder's, unless it has expired or an unfinished update has brought the file.
    async fn find_base(
        &self,
        object: &ObjectPath,
        base: &Version,
        newest: &CommitId,
    ) -> Result<CommitId, TransferError> {
        let own = [Some(self.link.commit), self.index.toward].into_iter().flatten().collect();
        let mut cause = None;
        if let Some(commit) = self.find_among(own, object, base, &mut cause).await? {
            return Ok(commit);
        }
        let earlier =
            match self.list_commits_before_changes(object, newest).await.map_err(TransferError::from) {
                Err(TransferError::File(_)) => Vec::new(),
                listed => listed?,
            };
        let found = self.find_among(earlier, object, base, &mut None).await?;
        found.ok_or_else(|| cause.map_or_else(|| TransferError::file(UNKNOWN_BASE), explain_missing_base))
    }

    /// Returns the first of `commits` that has `base`. `cause` gets the first error that concerns only this file.
    async fn find_among(
        &self,
        commits: Vec<CommitId>,
        object: &ObjectPath,
        base: &Version,
        cause: &mut Option<TransferError>,
    ) -> Result<Option<CommitId>, TransferError> {
        for commit in commits {
            match self.stat_version(object, &commit).await.map_err(TransferError::from) {
                Ok(version) if version.is_same_data(base) => return Ok(Some(commit)),
                Ok(_) => {}
                Err(error @ TransferError::All(_)) => return Err(error),
                Err(error) => *cause = cause.take().or(Some(error)),
            }
        }
        Ok(None)
    }

    async fn list_commits_before_changes(
        &self,
        object: &ObjectPath,
        newest: &CommitId,
    ) -> Result<Vec<CommitId>, Error> {
        let mut changes = self.client.log(Log {
            repository: self.link.source.repository.clone(),
            reference: named(newest)?,
            limit: Some(MAX_SEARCHED_CHANGES),
            first_parent: true,
            since: None,
            stop_at: None,
            after: None,
            paths: vec![object.clone()],
            prefixes: Vec::new(),
        });
        let mut parents = Vec::new();
        while let Some(change) = changes.try_next().await? {
            parents.extend(change.commit.parents.first().copied());
        }
        Ok(parents)
    }

    async fn stat_version(&self, object: &ObjectPath, commit: &CommitId) -> Result<Version, Error> {
        let found = self.client.stat_object(&self.link.source.repository, &named(commit)?, object).await?;
        Ok(Version::of(&found.entry))
    }

    async fn fetch_temporary(
        &self,
        object: &ObjectPath,
        commit: &CommitId,
        meter: &Meter,
    ) -> Result<File, TransferError> {
        let (file, _) = self.download_temporary(object, commit, Some(meter.of_one())).await?;
        Ok(file)
    }
}

fn explain_missing_base(error: TransferError) -> TransferError {
    match error {
        TransferError::File(cause) => {
            TransferError::file(format_args!("the version that your file came from cannot be read: {cause}"))
        }
        error @ TransferError::All(_) => error,
    }
}
