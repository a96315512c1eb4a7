//! What is mounted, and the requests for it. They wait for a server or a store that is away.

use std::ops::Range;
use std::time::Duration;

use braid_client::{Client, Object, TransferError};
use braid_types::{Code, CommitId, Error, PathPrefix, RefExpression, RepositoryName, Result, Time};
use bytes::Bytes;
use tokio::time::Instant;

/// Time for which a request is repeated before a program gets an error.
const PATIENCE: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(250);
/// Number of times that data is fetched again if it arrives damaged.
const CORRUPT_REPEATS: u32 = 8;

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

pub(crate) async fn patiently<T, F: Future<Output = Result<T>>>(attempt: impl Fn() -> F) -> Result<T> {
    let (deadline, mut repeats) = (Instant::now() + PATIENCE, 0..CORRUPT_REPEATS);
    loop {
        match attempt().await {
            Err(error) if error.code() == Code::Corrupt && repeats.next().is_some() => {}
            Err(error) if error.is_retryable() && Instant::now() < deadline => {
                tokio::time::sleep(PAUSE).await;
            }
            ended => return ended,
        }
    }
}

impl Source {
    /// Returns the ref's commit now.
    pub(crate) async fn head(&self) -> Result<Version> {
        let found = self.client.get_commit(&self.repository, &self.reference).await?;
        Ok(Version { commit: found.id, time: found.commit.time })
    }

    /// Returns verified data of an object of the commit.
    pub(crate) async fn read(&self, commit: CommitId, object: &Object, range: Range<u64>) -> Result<Bytes> {
        let reference = reference(commit);
        let attempt = || async {
            let download = self.client.get_download_url(&self.repository, &reference, &object.path).await?;
            let (found, path) = (&download.object.entry, object.path.as_str());
            // The data is verified against the download, but cached as that of `object`.
            if (found.size, &found.checksum) != (object.entry.size, &object.entry.checksum) {
                let message =
                    format!("commit {reference} has another version of '{path}' than the one that is open");
                return Err(Error::new(Code::PreconditionFailed, path, message));
            }
            if range != (0..object.entry.size) {
                return self.client.get_range(&self.repository, &reference, download, range.clone()).await;
            }
            let mut data = Vec::with_capacity(range.end as usize);
            match self.client.get(&self.repository, &reference, download, &mut data, None).await {
                Ok(()) => Ok(data.into()),
                Err(TransferError::Service(error)) => Err(error),
                Err(other) => Err(Error::new(Code::Internal, object.path.as_str(), other.to_string())),
            }
        };
        patiently(attempt).await
    }
}
