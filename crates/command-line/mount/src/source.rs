//! What is mounted, and the requests for it. They wait for a server or a store that is away.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_client::{Client, Object, TransferError};
use braid_retry::retry;
use braid_types::{
    Code, CommitId, Error, PathPrefix, Random, RefExpression, RepositoryName, Result, RetryPolicy, Time,
};
use bytes::Bytes;
use tokio::time::Instant;

/// Time for which a request is repeated before a program gets an error.
const PATIENCE: Duration = Duration::from_secs(60);
const OUTAGE_RETRIES: RetryPolicy = RetryPolicy {
    attempts: u32::MAX,
    first_delay: Duration::from_millis(300),
    longest_delay: Duration::from_millis(300),
};
/// Data that arrives damaged is fetched again at once.
const DAMAGE_RETRIES: RetryPolicy =
    RetryPolicy { attempts: 9, first_delay: Duration::ZERO, longest_delay: Duration::ZERO };

/// A directory of a repository.
#[derive(Clone)]
pub struct Source {
    /// The client.
    pub client: Client,
    /// The repository.
    pub repository: RepositoryName,
    /// The ref whose commit is mounted.
    pub reference: RefExpression,
    /// The directory, with its slash; empty for all.
    pub directory: PathPrefix,
    /// Who reads the mount, for the log of a process that has several.
    pub reader: Option<String>,
    /// Randomness for the delays between retries.
    pub random: Arc<dyn Random>,
}

/// A commit that is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Version {
    pub(crate) commit: CommitId,
    pub(crate) time: Time,
}

pub(crate) fn reference(commit: CommitId) -> RefExpression {
    RefExpression::parse(&commit.to_hex()).expect("an id is a ref expression")
}

impl Source {
    /// Repeats a request while the server or the store is unavailable, or its data arrives damaged.
    pub(crate) async fn patiently<T, F: Future<Output = Result<T>>>(
        &self,
        attempt: impl Fn() -> F,
    ) -> Result<T> {
        let deadline = Instant::now() + PATIENCE;
        let is_outage =
            |result: &Result<T>| result.as_ref().is_err_and(Error::is_retryable) && Instant::now() < deadline;
        let is_damaged =
            |result: &Result<T>| result.as_ref().is_err_and(|error| error.code() == Code::Corrupt);
        let until_answered = || retry(OUTAGE_RETRIES, &*self.random, is_outage, &attempt);
        retry(DAMAGE_RETRIES, &*self.random, is_damaged, until_answered).await
    }

    /// Returns the ref's commit now.
    pub(crate) async fn head(&self) -> Result<Version> {
        let found = self.client.get_commit(&self.repository, &self.reference).await?;
        Ok(Version { commit: found.id, time: found.commit.time })
    }

    /// Returns verified data of an object of the commit. The caller repeats it [patiently](Self::patiently).
    pub(crate) async fn read(&self, commit: CommitId, object: &Object, range: Range<u64>) -> Result<Bytes> {
        let reference = reference(commit);
        let download = self.client.get_download_url(&self.repository, &reference, &object.path).await?;
        let (found, path) = (&download.object.entry, object.path.as_str());
        // The data is verified against the download, but cached as that of `object`.
        if (found.size, &found.checksum) != (object.entry.size, &object.entry.checksum) {
            let message =
                format!("commit {reference} has another version of '{path}' than the one that is open");
            return Err(Error::new(Code::PreconditionFailed, path, message));
        }
        if range != (0..object.entry.size) {
            return self.client.get_range(&self.repository, &reference, download, range).await;
        }
        let mut data = Vec::with_capacity(range.end as usize);
        match self.client.get(&self.repository, &reference, download, &mut data, None).await {
            Ok(()) => Ok(data.into()),
            Err(TransferError::Service(error)) => Err(error),
            Err(other) => Err(Error::new(Code::Internal, path, other.to_string())),
        }
    }
}
