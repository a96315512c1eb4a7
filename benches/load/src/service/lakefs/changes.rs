//! Write requests.

use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, ETAG};
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use serde_json::{Value, json};

use super::views::{Id, Import, Location, Path, Stats};
use super::{LakeFs, read};
use crate::call::{Answer, Failure};
use crate::service::commit_message;

/// Polling interval for an import's status.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

impl LakeFs {
    /// Uploads through the server.
    pub(super) async fn put(&mut self, branch: &str, path: &str, data: Bytes) -> Result<Answer, Failure> {
        let target = self.objects(branch, path);
        let mut headers = HeaderMap::new();
        headers.insert(AUTHORIZATION, self.authorization.clone());
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
        let answer = self.connection.send(Method::POST, &target, headers, data).await?;
        let stored: Stats = read(&answer.into_body(&target)?)?;
        Ok(Answer::object(stored.path, stored.size_bytes))
    }

    pub(super) async fn put_presigned(
        &mut self,
        branch: &str,
        path: &str,
        data: Bytes,
    ) -> Result<Answer, Failure> {
        let backing = format!("{}/branches/{branch}/staging/backing?path={path}", self.repository);
        let place: Location = self.get(&format!("{backing}&presign=true")).await?;
        let url = place.presigned_url.ok_or_else(|| Failure::error("the server does not presign URLs"))?;
        let bytes = data.len();
        let checksum = self.store(&url, data).await?;
        let body = json!({
            "staging": { "physical_address": place.physical_address, "presigned_url": url },
            "checksum": checksum,
            "size_bytes": bytes,
        });
        let stored: Stats = self.json(Method::PUT, &backing, &body).await?;
        Ok(Answer::object(stored.path, stored.size_bytes))
    }

    /// Uploads data to a presigned URL and returns the store's entity tag.
    async fn store(&mut self, url: &str, data: Bytes) -> Result<String, Failure> {
        let (tls, rest) = match url.split_once("://") {
            Some(("http", rest)) => (false, rest),
            Some(("https", rest)) => (true, rest),
            _ => return Err(Failure::error("presigned URLs must use HTTP or HTTPS")),
        };
        let start = rest.find('/').unwrap_or(rest.len());
        let (address, target) = rest.split_at(start);
        if self.store.as_ref().is_none_or(|store| store.address() != address) {
            self.store = Some(self.connection.another(address, tls));
        }
        let store = self.store.as_mut().expect("it was just made");
        let answer = store.send(Method::PUT, target, HeaderMap::new(), data).await?;
        let tag = answer.headers.get(ETAG).and_then(|tag| tag.to_str().ok()).unwrap_or_default();
        let tag = tag.trim_matches('"').to_owned();
        answer.into_body(target).map(|_| tag)
    }

    /// Sends one request per path, as the API has no batch copy.
    pub(super) async fn copy_all(
        &mut self,
        branch: &str,
        source: &str,
        paths: &[String],
    ) -> Result<Answer, Failure> {
        for path in paths {
            if self.stages && self.stage(branch, source, path).await? {
                continue;
            }
            self.copy(branch, source, path).await?;
        }
        Ok(Answer::items(paths.len()))
    }

    /// Stages a path with the physical address of another object. Returns whether the server allows this.
    async fn stage(&mut self, branch: &str, source: &str, path: &str) -> Result<bool, Failure> {
        let stats = match self.sources.get(source) {
            Some(stats) => stats.clone(),
            None => {
                let stats = self.stats(branch, source, false).await?;
                self.sources.insert(source.to_owned(), stats.clone());
                stats
            }
        };
        let body = json!({
            "physical_address": stats.physical_address,
            "checksum": stats.checksum,
            "size_bytes": stats.size_bytes,
        });
        let target = self.objects(branch, path);
        let answer = self.send(Method::PUT, &target, Some(&body)).await?;
        self.stages = answer.status != StatusCode::BAD_REQUEST;
        if self.stages {
            answer.into_body(&target)?;
        }
        Ok(self.stages)
    }

    async fn copy(&mut self, branch: &str, source: &str, path: &str) -> Result<(), Failure> {
        let target = format!("{}/branches/{branch}/objects/copy?dest_path={path}", self.repository);
        self.json::<Value>(Method::POST, &target, &json!({ "src_path": source })).await.map(drop)
    }

    pub(super) async fn describe(&mut self, branch: &str, path: &str) -> Result<Answer, Failure> {
        let target = format!("{}/branches/{branch}/objects/stat/user_metadata?path={path}", self.repository);
        self.done(Method::PUT, &target, Some(&json!({ "set": { "owner": "braid-bench" } }))).await
    }

    pub(super) async fn delete(&mut self, branch: &str, path: &str) -> Result<Answer, Failure> {
        let target = self.objects(branch, path);
        self.done(Method::DELETE, &target, None).await
    }

    /// Copies and then deletes, as the API has no move.
    pub(super) async fn move_object(
        &mut self,
        branch: &str,
        from: &str,
        to: &str,
    ) -> Result<Answer, Failure> {
        self.copy(branch, from, to).await?;
        self.delete(branch, from).await
    }

    /// Copies and deletes every object of a directory.
    pub(super) async fn move_directory(
        &mut self,
        branch: &str,
        from: &str,
        to: &str,
    ) -> Result<Answer, Failure> {
        let target = format!("{}/refs/{branch}/objects/ls?prefix={from}&amount=1000", self.repository);
        let mut paths = Vec::new();
        self.pages(&target, |page: Vec<Path>| paths.extend(page.into_iter().map(|item| item.path))).await?;
        for path in &paths {
            self.copy(branch, path, &path.replacen(from, to, 1)).await?;
        }
        for paths in paths.chunks(1000) {
            let target = format!("{}/branches/{branch}/objects/delete", self.repository);
            self.json::<Value>(Method::POST, &target, &json!({ "paths": paths })).await?;
        }
        Ok(Answer::items(1))
    }

    pub(super) async fn create_branch(&mut self, name: &str, source: &str) -> Result<Answer, Failure> {
        let target = format!("{}/branches", self.repository);
        self.done(Method::POST, &target, Some(&json!({ "name": name, "source": source }))).await
    }

    pub(super) async fn delete_branches(&mut self, prefix: &str) -> Result<Answer, Failure> {
        let target = format!("{}/branches?prefix={prefix}&amount=1000", self.repository);
        let mut branches = Vec::new();
        self.pages(&target, |page: Vec<Id>| branches.extend(page)).await?;
        for branch in &branches {
            self.done(Method::DELETE, &format!("{}/branches/{}", self.repository, branch.id), None).await?;
        }
        Ok(Answer::items(branches.len()))
    }

    pub(super) async fn create_tag(&mut self, name: &str, source: &str) -> Result<Answer, Failure> {
        let target = format!("{}/tags", self.repository);
        self.done(Method::POST, &target, Some(&json!({ "id": name, "ref": source }))).await
    }

    pub(super) async fn delete_tag(&mut self, name: &str) -> Result<Answer, Failure> {
        self.done(Method::DELETE, &format!("{}/tags/{name}", self.repository), None).await
    }

    pub(super) async fn commit(&mut self, branch: &str) -> Result<Answer, Failure> {
        let target = format!("{}/branches/{branch}/commits", self.repository);
        self.done(Method::POST, &target, Some(&json!({ "message": commit_message(branch) }))).await
    }

    pub(super) async fn merge(&mut self, source: &str, into: &str) -> Result<Answer, Failure> {
        let target = format!("{}/refs/{source}/merge/{into}", self.repository);
        self.done(Method::POST, &target, Some(&json!({}))).await
    }

    pub(super) async fn import(&mut self, branch: &str, from: &str, to: &str) -> Result<Answer, Failure> {
        let target = format!("{}/branches/{branch}/import", self.repository);
        let path = json!({ "type": "common_prefix", "path": from, "destination": to });
        let commit = json!({ "message": "braid-bench" });
        let started: Id =
            self.json(Method::POST, &target, &json!({ "paths": [path], "commit": commit })).await?;
        loop {
            let import: Import = self.get(&format!("{target}?id={}", started.id)).await?;
            match import.error {
                Some(error) => return Err(Failure::Error(error.message)),
                None if import.completed => {
                    return Ok(Answer { items: import.ingested_objects, ..Answer::default() });
                }
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    fn objects(&self, branch: &str, path: &str) -> String {
        format!("{}/branches/{branch}/objects?path={path}", self.repository)
    }
}
