//! What is mounted, and the requests for it. They wait for a server or a store that is away.

use std::ops::Range;
use std::time::Duration;

use braid_client::{Client, ListItem, ListObjects, Object, Page, TransferError};
use braid_types::{
    Code, CommitId, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result, Time,
};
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

fn reference(commit: CommitId) -> RefExpression {
    RefExpression::parse(&commit.to_hex()).expect("an id is a ref expression")
}

async fn patiently<T, F: Future<Output = Result<T>>>(attempt: impl Fn() -> F) -> Result<T> {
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

    pub(crate) async fn list(
        &self,
        commit: CommitId,
        directory: &str,
        after: &str,
        count: u32,
    ) -> Result<Page<ListItem>> {
        let request = ListObjects {
            repository: self.repository.clone(),
            reference: reference(commit),
            prefix: PathPrefix::new(directory)?,
            delimiter: Some("/".to_owned()),
            after: Some(PathPrefix::new(after)?).filter(|after| !after.is_empty()),
            page_size: Some(count),
            page_token: None,
        };
        patiently(|| self.client.list_objects(request.clone())).await
    }

    pub(crate) async fn stat(&self, commit: CommitId, path: &str) -> Result<Option<Object>> {
        let (reference, path) = (reference(commit), ObjectPath::existing(path)?);
        match patiently(|| self.client.stat_object(&self.repository, &reference, &path)).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
            // Permissions that begin at a directory do not cover an object of its name. A listing has what the user may see.
            Err(error) if error.code() == Code::PermissionDenied => {
                let listed = Box::pin(self.list(commit, path.as_str(), "", 1)).await?;
                Ok(match listed.items.into_iter().next() {
                    Some(ListItem::Object(object)) if object.path == path => Some(object),
                    _ => None,
                })
            }
            found => found.map(Some),
        }
    }

    /// Returns verified data of an object of the commit.
    pub(crate) async fn read(&self, commit: CommitId, object: &Object, range: Range<u64>) -> Result<Bytes> {
        let reference = reference(commit);
        let attempt = || async {
            let download = self.client.get_download_url(&self.repository, &reference, &object.path).await?;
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
