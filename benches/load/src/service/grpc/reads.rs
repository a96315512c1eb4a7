//! Read requests.

use braid_client::{Diff, DiffItem, EncodedListItem, ListObjects, Log, StreamObjects};
use braid_types::{DiffMode, ObjectPath, PathPrefix, RefExpression};
use futures::TryStreamExt;

use super::Grpc;
use crate::call::{Answer, Failure, List};

impl Grpc {
    pub(crate) async fn head(&self, branch: &str) -> Result<String, Failure> {
        let resolved = self.client.resolve_ref(&self.repository, &RefExpression::parse(branch)?).await?;
        Ok(resolved.commit_id.to_string())
    }

    pub(super) async fn stat(&self, at: &str, path: &str) -> Result<Answer, Failure> {
        let (reference, path) = (RefExpression::parse(at)?, ObjectPath::new(path)?);
        let object = self.client.stat_object(&self.repository, &reference, &path).await?;
        Ok(Answer::object(object.path.to_string(), object.entry.size))
    }

    pub(super) async fn locate(&self, at: &str, path: &str) -> Result<Answer, Failure> {
        let (reference, path) = (RefExpression::parse(at)?, ObjectPath::new(path)?);
        let object = self.client.get_download_url(&self.repository, &reference, &path).await?.object;
        Ok(Answer::object(object.path.to_string(), object.entry.size))
    }

    pub(super) async fn list(&self, list: &List) -> Result<Answer, Failure> {
        let after = Some(list.after.as_str()).filter(|after| !after.is_empty());
        let request = ListObjects {
            repository: self.repository.clone(),
            reference: RefExpression::parse(&list.at)?,
            prefix: PathPrefix::new(list.prefix.as_str())?,
            delimiter: list.directories.then(|| "/".to_owned()),
            after: after.map(PathPrefix::new).transpose()?,
            page_size: Some(list.amount),
            page_token: None,
        };
        let page = self.client.list_encoded_objects(request).await?;
        Ok(Answer::list(page.items.iter().map(name).collect::<Result<Vec<_>, _>>()?.into_iter()))
    }

    /// Uses a single stream.
    pub(super) async fn list_all(&self, at: &str, prefix: &str) -> Result<Answer, Failure> {
        let request = StreamObjects {
            repository: self.repository.clone(),
            reference: RefExpression::parse(at)?,
            prefix: PathPrefix::new(prefix)?,
            delimiter: None,
            after: None,
        };
        let mut items = self.client.without_generations().stream_encoded_objects(request);
        let (mut count, mut first, mut last) = (0, None, String::new());
        while let Some(item) = items.try_next().await? {
            count += 1;
            name(&item)?.clone_into(&mut last);
            first.get_or_insert_with(|| last.clone());
        }
        Ok(Answer { items: count, ends: first.map(|first| (first, last)), bytes: None })
    }

    /// Uses a single stream.
    pub(super) async fn diff(&self, left: &str, right: &str) -> Result<Answer, Failure> {
        let request = Diff {
            repository: self.repository.clone(),
            left: RefExpression::parse(left)?,
            right: RefExpression::parse(right)?,
            mode: DiffMode::TwoDot,
            prefix: PathPrefix::default(),
            delimiter: None,
            after: None,
        };
        let items: Vec<DiffItem> = self.client.without_generations().diff(request).try_collect().await?;
        Ok(Answer::items(items.len()))
    }

    pub(super) async fn log(&self, at: &str, amount: u32) -> Result<Answer, Failure> {
        let request = Log {
            repository: self.repository.clone(),
            reference: RefExpression::parse(at)?,
            limit: Some(amount),
            first_parent: false,
            since: None,
            stop_at: None,
            after: None,
            paths: Vec::new(),
            prefixes: Vec::new(),
        };
        let commits: Vec<_> = self.client.log(request).try_collect().await?;
        Ok(Answer::items(commits.len()))
    }
}

/// Reads all fields of an item, and returns its name.
fn name(item: &EncodedListItem) -> Result<&str, Failure> {
    Ok(item.view()?.name())
}
