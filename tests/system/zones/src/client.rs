//! A client with the library's default timeouts and retries.

use std::collections::BTreeMap;
use std::io;

use braid_client::types::{BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName};
use braid_client::{
    Apply, ApplyOperation, Body, Client, ClientConfig, CommitBranch, Copy, CreateBranch, Merge,
    MergeStrategy, Operation, StreamObjects, TransferError, UploadOptions,
};
use futures::TryStreamExt;

use crate::lines::{Request, Response};

/// Answers the lines of the standard input, one at a time.
pub(crate) fn run(repository: &str) -> Result<(), Box<dyn std::error::Error>> {
    // The worker keeps connections alive between requests.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let config = ClientConfig::from_env()?;
    let client = runtime.block_on(async { Client::new(&config) })?;
    let lake = Lake { client, repository: RepositoryName::new(repository)? };
    for line in io::stdin().lines() {
        let result = runtime.block_on(Box::pin(lake.send(serde_json::from_str(&line?)?)));
        println!("{}", serde_json::to_string(&response(result)?)?);
    }
    Ok(())
}

/// Fails for errors of this program's own.
fn response(result: Result<Option<String>, TransferError>) -> Result<Response, TransferError> {
    let failure = match result {
        Ok(value) => return Ok(Response::Done { value }),
        Err(TransferError::Service(failure)) => failure,
        Err(other) => return Err(other),
    };
    let error = format!("{:?}: {failure}", failure.code());
    Ok(match failure.code() {
        _ if failure.may_have_happened() => Response::Unknown { error },
        Code::NothingToCommit | Code::NothingToMerge => Response::Refused { error },
        _ => Response::Failed { error },
    })
}

struct Lake {
    client: Client,
    repository: RepositoryName,
}

impl Lake {
    async fn send(&self, request: Request) -> Result<Option<String>, TransferError> {
        match request {
            Request::Put { branch, path, value } => self.put(&branch, &path, value).await?,
            Request::Get { branch, head: true, path } => return self.get(&format!("{branch}@"), &path).await,
            Request::Get { branch, head: false, path } => return self.get(&branch, &path).await,
            Request::Commit { branch } => self.commit(&branch).await?,
            Request::Merge { source, branch } => self.merge(&source, &branch).await?,
            Request::Branch { branch } => self.create_branch(&branch).await?,
            Request::Copy { branch, source, paths } => self.copy(&branch, &source, &paths).await?,
            Request::Count { branch } => return Ok(Some(self.count(&branch).await?.to_string())),
        }
        Ok(None)
    }

    async fn put(&self, branch: &str, path: &str, value: String) -> Result<(), TransferError> {
        let (branch, path) = (BranchName::new(branch)?, ObjectPath::new(path)?);
        let (body, options) = (Body::Bytes(value.into()), UploadOptions::default());
        self.client.upload(&self.repository, &branch, &path, &body, &options).await.map(drop)
    }

    async fn get(&self, reference: &str, path: &str) -> Result<Option<String>, TransferError> {
        let (reference, path) = (RefExpression::parse(reference)?, ObjectPath::new(path)?);
        let mut data = Vec::new();
        match self.client.download(&self.repository, &reference, &path, &mut data, None).await {
            Ok(_) => Ok(Some(String::from_utf8_lossy(&data).into_owned())),
            Err(TransferError::Service(error)) if error.code() == Code::ObjectNotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn commit(&self, branch: &str) -> Result<(), Error> {
        let request = CommitBranch::new(self.repository.clone(), BranchName::new(branch)?, "commit");
        self.client.commit(request).await.map(drop)
    }

    async fn merge(&self, source: &str, destination: &str) -> Result<(), Error> {
        let request = Merge {
            repository: self.repository.clone(),
            source: RefExpression::parse(source)?,
            destination: BranchName::new(destination)?,
            strategy: MergeStrategy::Refuse,
            message: None,
            metadata: BTreeMap::new(),
            squash: false,
            allow_empty: false,
            choices: Vec::new(),
        };
        self.client.merge(request).await.map(drop)
    }

    async fn create_branch(&self, name: &str) -> Result<(), Error> {
        let (name, source) = (BranchName::new(name)?, RefExpression::parse("main")?);
        let request = CreateBranch { repository: self.repository.clone(), name, source, hidden: false };
        self.client.create_branch(request).await.map(drop)
    }

    async fn copy(&self, branch: &str, source: &str, paths: &[String]) -> Result<(), Error> {
        let (branch, source) = (BranchName::new(branch)?, ObjectPath::new(source)?);
        let mut operations = Vec::new();
        for path in paths {
            let operation = Operation::Copy(Copy {
                reference: None,
                source: source.clone(),
                path: ObjectPath::new(path)?,
                metadata: None,
                if_absent: false,
                if_etag: None,
                if_generation: None,
            });
            let (repository, branch) = (self.repository.clone(), branch.clone());
            operations.push(ApplyOperation { repository, branch, operation });
        }
        self.client.apply(Apply { preconditions: Vec::new(), operations }).await.map(drop)
    }

    async fn count(&self, branch: &str) -> Result<usize, Error> {
        let objects = self.client.stream_objects(StreamObjects {
            repository: self.repository.clone(),
            reference: RefExpression::parse(branch)?,
            prefix: PathPrefix::new("")?,
            delimiter: None,
            after: None,
        });
        objects.try_fold(0, async |count, _| Ok(count + 1)).await
    }
}
