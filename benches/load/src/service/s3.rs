//! The S3 API, of an object store or of a gateway in front of branches.

mod listing;
mod signature;

use std::sync::Arc;

use aws_credential_types::Credentials;
use braid_types::Clock;
use bytes::Bytes;
use http::header::CONTENT_LENGTH;
use http::{Method, StatusCode};
use percent_encoding::utf8_percent_encode;

use super::http::{Connection, Response};
use super::{Endpoint, data};
use crate::call::{Answer, Failure, List, Request};
use crate::lake::{SEED_BYTES, SEEDS};
use crate::target::Place;
use listing::Listing;
use signature::{IN_PATH, IN_QUERY, sign};

/// A client with its own connection. It ignores branches and reads and writes only under its bucket and
/// prefix.
pub(crate) struct S3 {
    connection: Connection,
    place: Place,
    key: Credentials,
    clock: Arc<dyn Clock>,
}

impl S3 {
    pub(super) fn new(endpoint: &Endpoint, place: Place, clock: Arc<dyn Clock>) -> Self {
        let key = Credentials::new(&endpoint.key.id, &endpoint.key.secret, None, None, "braid-bench");
        Self { connection: Connection::new(endpoint), place, key, clock }
    }

    /// Creates the bucket unless it exists. A gateway's bucket is an existing repository.
    pub(super) async fn create_bucket(&mut self) -> Result<(), Failure> {
        let bucket = format!("/{}", self.place.bucket);
        let found = self.send(Method::HEAD, &bucket, "", Bytes::new()).await?;
        if found.status == StatusCode::OK {
            return Ok(());
        }
        let answer = self.send(Method::PUT, &bucket, "", Bytes::new()).await?;
        answer.into_body(&bucket).map(drop)
    }

    pub(super) async fn ask(&mut self, request: &Request) -> Result<Answer, Failure> {
        match request {
            Request::Stat { path, .. } | Request::Locate { path, .. } => self.stat(path).await,
            Request::List(list) => self.list(list).await,
            Request::ListAll { prefix, .. } => self.list_all(prefix).await,
            Request::Put { path, bytes, fill, .. } => self.put(path, data(*bytes, *fill)).await,
            Request::Copy { source, paths, .. } => self.copies(source, paths).await,
            // There is only one state, and writes are visible in it immediately.
            Request::CreateBranch { .. } | Request::DeleteBranches { .. } | Request::Commit { .. } => {
                Ok(Answer::items(1))
            }
            _ => Err(Failure::Error(format!("{request:?} is not supported by the S3 API"))),
        }
    }

    async fn stat(&mut self, path: &str) -> Result<Answer, Failure> {
        let target = self.target(path);
        let answer = self.send(Method::HEAD, &target, "", Bytes::new()).await?;
        let length = answer.headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
        answer.into_body(&target)?;
        let length = length.ok_or_else(|| Failure::Wrong(format!("{target} has no length")))?;
        Ok(Answer::object(path.to_owned(), length))
    }

    async fn put(&mut self, path: &str, data: Bytes) -> Result<Answer, Failure> {
        let (target, bytes) = (self.target(path), data.len() as u64);
        let answer = self.send(Method::PUT, &target, "", data).await?;
        answer.into_body(&target).map(|_| Answer::object(path.to_owned(), bytes))
    }

    /// Uploads the content again, since the seeds are small and known.
    async fn copies(&mut self, source: &str, paths: &[String]) -> Result<Answer, Failure> {
        let fill = if source == SEEDS[0] { b'0' } else { b'1' };
        for path in paths {
            self.put(path, data(SEED_BYTES as usize, fill)).await?;
        }
        Ok(Answer::items(paths.len()))
    }

    async fn list(&mut self, list: &List) -> Result<Answer, Failure> {
        let listing = self.page(&list.prefix, &list.after, list.amount, list.directories).await?;
        Ok(Answer::list(listing.paths.iter().map(String::as_str)))
    }

    async fn list_all(&mut self, prefix: &str) -> Result<Answer, Failure> {
        let (mut all, mut after) = (Answer::default(), String::new());
        loop {
            let Listing { mut paths, more } = self.page(prefix, &after, 1000, false).await?;
            all = all.followed_by(Answer::list(paths.iter().map(String::as_str)));
            match paths.pop() {
                Some(last) if more => after = last,
                _ => return Ok(all),
            }
        }
    }

    /// Uses version 1 of the listing API, which can start after any key.
    async fn page(
        &mut self,
        prefix: &str,
        after: &str,
        amount: u32,
        directories: bool,
    ) -> Result<Listing, Failure> {
        let (bucket, begins) = (format!("/{}", self.place.bucket), &self.place.prefix);
        let encode = |path: &str| utf8_percent_encode(&format!("{begins}{path}"), IN_QUERY).to_string();
        let delimiter = if directories { "delimiter=%2F&" } else { "" };
        let marker = if after.is_empty() { String::new() } else { format!("marker={}&", encode(after)) };
        let query = format!("{delimiter}{marker}max-keys={amount}&prefix={}", encode(prefix));
        let answer = self.send(Method::GET, &bucket, &query, Bytes::new()).await?;
        let text = answer.into_body(&bucket)?;
        let text = std::str::from_utf8(&text).map_err(|error| Failure::Wrong(error.to_string()))?;
        Ok(listing::read(text, &self.place.prefix))
    }

    fn target(&self, path: &str) -> String {
        let Place { bucket, prefix } = &self.place;
        format!("/{bucket}/{}", utf8_percent_encode(&format!("{prefix}{path}"), IN_PATH))
    }

    async fn send(
        &mut self,
        method: Method,
        path: &str,
        query: &str,
        body: Bytes,
    ) -> Result<Response, Failure> {
        let target = if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") };
        let headers = sign(&self.key, &method, self.connection.address(), &target, self.clock.now())?;
        self.connection.send(method, &target, headers, body).await
    }
}
