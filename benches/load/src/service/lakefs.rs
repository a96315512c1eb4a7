//! lakeFS's REST API, which Braid's gateway also implements.

mod changes;
mod reads;
mod views;

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};

use super::http::{Connection, Response};
use super::{Endpoint, data};
use crate::call::{Answer, Failure, Request};
use views::Stats;

/// A client with its own connection.
pub(crate) struct LakeFs {
    connection: Connection,
    /// Connection to the object store, once a presigned URL has supplied its address.
    store: Option<Connection>,
    authorization: HeaderValue,
    /// The path of the repository.
    repository: String,
    name: String,
    /// Cached metadata of the objects used as copy sources.
    sources: BTreeMap<String, Stats>,
    /// Whether the server accepts any physical address for an object. If not, objects are copied.
    stages: bool,
}

impl LakeFs {
    pub(super) fn new(endpoint: &Endpoint) -> Self {
        let Endpoint { key, repository, .. } = endpoint;
        let pair = STANDARD.encode(format!("{}:{}", key.id, key.secret));
        let mut authorization = HeaderValue::try_from(format!("Basic {pair}"))
            .expect("base64 is made of characters that headers may hold");
        authorization.set_sensitive(true);
        Self {
            connection: Connection::new(endpoint),
            store: None,
            authorization,
            repository: format!("/api/v1/repositories/{repository}"),
            name: repository.clone(),
            sources: BTreeMap::new(),
            stages: true,
        }
    }

    pub(super) async fn create_repository(&mut self, namespace: Option<&str>) -> Result<(), Failure> {
        let found = self.send(Method::GET, &self.repository.clone(), None).await?;
        if found.status == StatusCode::OK {
            return Ok(());
        }
        let namespace = match namespace {
            Some(namespace) => namespace.to_owned(),
            None => self.usual_namespace().await?,
        };
        let body = json!({ "name": self.name, "storage_namespace": namespace, "default_branch": "main" });
        self.json::<Value>(Method::POST, "/api/v1/repositories", &body).await.map(drop)
    }

    /// Returns the server's default storage namespace for the repository.
    async fn usual_namespace(&mut self) -> Result<String, Failure> {
        let config: Value = self.get("/api/v1/config").await?;
        let prefix = config["storage_config"]["default_namespace_prefix"].as_str().unwrap_or_default();
        if prefix.is_empty() {
            return Err(Failure::Error(format!(
                "{} has no default storage namespace: give --namespace NAME=s3://BUCKET/PREFIX",
                self.connection.address()
            )));
        }
        Ok(format!("{}/{}", prefix.trim_end_matches('/'), self.name))
    }

    pub(super) async fn ask(&mut self, request: &Request) -> Result<Answer, Failure> {
        match request {
            Request::Empty => self.empty().await,
            Request::Stat { at, path } => self.stat(at, path, false).await,
            Request::Locate { at, path } => self.stat(at, path, true).await,
            Request::List(list) => self.list(list).await,
            Request::ListAll { at, prefix } => self.list_all(at, prefix).await,
            Request::Diff { left, right } => self.diff(left, right).await,
            Request::Log { at, amount } => self.log(at, *amount).await,
            Request::Put { branch, path, bytes, fill } => self.put(branch, path, data(*bytes, *fill)).await,
            Request::PutPresigned { branch, path, bytes, fill } => {
                self.put_presigned(branch, path, data(*bytes, *fill)).await
            }
            Request::Copy { branch, source, paths } => self.copy_all(branch, source, paths).await,
            Request::Describe { branch, path } => self.describe(branch, path).await,
            Request::Delete { branch, path } => self.delete(branch, path).await,
            Request::Move { branch, from, to } => self.move_object(branch, from, to).await,
            Request::MoveDirectory { branch, from, to } => self.move_directory(branch, from, to).await,
            Request::CreateBranch { name, source } => self.create_branch(name, source).await,
            Request::DeleteBranches { prefix } => self.delete_branches(prefix).await,
            Request::CreateTag { name, source } => self.create_tag(name, source).await,
            Request::DeleteTag { name } => self.delete_tag(name).await,
            Request::Commit { branch } => self.commit(branch).await,
            Request::Merge { source, into } => self.merge(source, into).await,
            Request::Import { branch, from, to } => self.import(branch, from, to).await,
        }
    }

    async fn empty(&mut self) -> Result<Answer, Failure> {
        self.done(Method::GET, "/api/v1/healthcheck", None).await
    }

    async fn send(
        &mut self,
        method: Method,
        target: &str,
        body: Option<&Value>,
    ) -> Result<Response, Failure> {
        let mut headers = HeaderMap::new();
        headers.insert(AUTHORIZATION, self.authorization.clone());
        let body = body.map_or_else(Bytes::new, |body| {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
            body.to_string().into()
        });
        self.connection.send(method, target, headers, body).await
    }

    /// Sends a GET request and parses the JSON response.
    async fn get<T: for<'a> Deserialize<'a>>(&mut self, target: &str) -> Result<T, Failure> {
        let answer = self.send(Method::GET, target, None).await?;
        read(&answer.into_body(target)?)
    }

    /// Sends JSON and parses the JSON response.
    async fn json<T: for<'a> Deserialize<'a>>(
        &mut self,
        method: Method,
        target: &str,
        body: &Value,
    ) -> Result<T, Failure> {
        let answer = self.send(method, target, Some(body)).await?;
        read(&answer.into_body(target)?)
    }

    /// Sends a request and ignores the response body.
    async fn done(&mut self, method: Method, target: &str, body: Option<&Value>) -> Result<Answer, Failure> {
        let answer = self.send(method, target, body).await?;
        answer.into_body(target).map(|_| Answer::items(1))
    }
}

fn read<'a, T: Deserialize<'a>>(body: &'a Bytes) -> Result<T, Failure> {
    let wrong = |error: &dyn std::error::Error| Failure::Wrong(format!("{error} in {body:?}"));
    serde_json::from_str(str::from_utf8(body).map_err(|error| wrong(&error))?).map_err(|error| wrong(&error))
}
