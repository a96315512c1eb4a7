//! Write requests.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_client::{
    Apply, ApplyOperation, Body, CommitBranch, Copy, CreateBranch, CreateTag, ImportCommit, ImportSource,
    ImportSourceKind, ImportStatus, Merge, MergeStrategy, MoveDirectory, MoveObject, Operation, StartImport,
    UploadOptions,
};
use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression, TagName, limits};
use bytes::Bytes;
use futures::TryStreamExt;

use super::Grpc;
use crate::call::{Answer, Failure};
use crate::service::commit_message;

/// Polling interval for an import's status.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

impl Grpc {
    pub(super) async fn put(&self, branch: &str, path: &str, data: Bytes) -> Result<Answer, Failure> {
        let (branch, path) = (BranchName::new(branch)?, ObjectPath::new(path)?);
        let (body, options) = (Body::Bytes(data), UploadOptions::default());
        let upload = self.client.upload(&self.repository, &branch, &path, &body, &options);
        let object = Box::pin(upload).await.map_err(Failure::error)?;
        Ok(Answer::object(object.path.to_string(), object.entry.size))
    }

    pub(super) async fn copy(&self, branch: &str, source: &str, paths: &[String]) -> Result<Answer, Failure> {
        let (branch, source) = (BranchName::new(branch)?, ObjectPath::new(source)?);
        for paths in paths.chunks(limits::TRANSACTION_OPERATIONS) {
            let copy = |path: &String| -> Result<ApplyOperation, Failure> {
                let copy = Copy {
                    reference: None,
                    source: source.clone(),
                    path: ObjectPath::new(path.as_str())?,
                    metadata: None,
                    if_absent: false,
                    if_etag: None,
                    if_generation: None,
                };
                let (repository, branch) = (self.repository.clone(), branch.clone());
                Ok(ApplyOperation { repository, branch, operation: Operation::Copy(copy) })
            };
            let operations = paths.iter().map(copy).collect::<Result<_, _>>()?;
            self.client.apply(Apply { preconditions: Vec::new(), operations }).await?;
        }
        Ok(Answer::items(paths.len()))
    }

    pub(super) async fn describe(&self, branch: &str, path: &str) -> Result<Answer, Failure> {
        let (branch, path) = (BranchName::new(branch)?, ObjectPath::new(path)?);
        let metadata = BTreeMap::from([("owner".to_owned(), "braid-bench".to_owned())]);
        self.client.set_object_metadata(&self.repository, &branch, &path, metadata).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn delete(&self, branch: &str, path: &str) -> Result<Answer, Failure> {
        let (branch, path) = (BranchName::new(branch)?, ObjectPath::new(path)?);
        let existed = self.client.delete_object(&self.repository, &branch, &path).await?;
        Ok(Answer::items(usize::from(existed)))
    }

    pub(super) async fn move_object(&self, branch: &str, from: &str, to: &str) -> Result<Answer, Failure> {
        let request = MoveObject {
            repository: self.repository.clone(),
            branch: BranchName::new(branch)?,
            source: ObjectPath::new(from)?,
            destination: ObjectPath::new(to)?,
            overwrite: false,
        };
        self.client.move_object(request).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn move_directory(&self, branch: &str, from: &str, to: &str) -> Result<Answer, Failure> {
        let request = MoveDirectory {
            repository: self.repository.clone(),
            branch: BranchName::new(branch)?,
            source: PathPrefix::new(from)?,
            destination: PathPrefix::new(to)?,
            overwrite: false,
        };
        self.client.move_directory(request).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn create_branch(&self, name: &str, source: &str) -> Result<Answer, Failure> {
        let request = CreateBranch {
            repository: self.repository.clone(),
            name: BranchName::new(name)?,
            source: RefExpression::parse(source)?,
            hidden: false,
        };
        self.client.create_branch(request).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn delete_branches(&self, prefix: &str) -> Result<Answer, Failure> {
        let branches: Vec<_> = self.client.branches(&self.repository, prefix).try_collect().await?;
        for branch in &branches {
            self.client.delete_branch(&self.repository, &branch.name).await?;
        }
        Ok(Answer::items(branches.len()))
    }

    pub(super) async fn create_tag(&self, name: &str, source: &str) -> Result<Answer, Failure> {
        let (name, reference) = (TagName::new(name)?, RefExpression::parse(source)?);
        self.client.create_tag(CreateTag { repository: self.repository.clone(), name, reference }).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn delete_tag(&self, name: &str) -> Result<Answer, Failure> {
        self.client.delete_tag(&self.repository, &TagName::new(name)?).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn commit(&self, branch: &str) -> Result<Answer, Failure> {
        let request =
            CommitBranch::new(self.repository.clone(), BranchName::new(branch)?, commit_message(branch));
        self.client.commit(request).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn merge(&self, source: &str, into: &str) -> Result<Answer, Failure> {
        let request = Merge {
            repository: self.repository.clone(),
            source: RefExpression::parse(source)?,
            destination: BranchName::new(into)?,
            strategy: MergeStrategy::Refuse,
            message: None,
            metadata: BTreeMap::new(),
            squash: false,
            allow_empty: false,
            choices: Vec::new(),
        };
        self.client.merge(request).await?;
        Ok(Answer::items(1))
    }

    pub(super) async fn import(&self, branch: &str, from: &str, to: &str) -> Result<Answer, Failure> {
        let source =
            ImportSource { kind: ImportSourceKind::Prefix, uri: from.to_owned(), destination: to.to_owned() };
        let request = StartImport {
            repository: self.repository.clone(),
            branch: BranchName::new(branch)?,
            sources: vec![source],
            commit: Some(ImportCommit { message: "braid-bench".to_owned(), metadata: BTreeMap::new() }),
            allow_empty: false,
        };
        let mut import = self.client.start_import(request).await?;
        while import.status == ImportStatus::Running {
            tokio::time::sleep(POLL_INTERVAL).await;
            import = self.client.get_import(&self.repository, import.id).await?;
        }
        match import.status {
            ImportStatus::Finished => Ok(Answer { items: import.objects, ..Answer::default() }),
            _ => Err(Failure::Error(import.error_message.unwrap_or_else(|| "it was cancelled".to_owned()))),
        }
    }
}
