//! The port through which hooks reach the world.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Clock, Random};
use bytes::Bytes;
use futures::TryStreamExt;
use futures::stream::BoxStream;

/// Maximum size of a response that is not passed to a script.
const RESPONSE_BYTES: usize = 16 << 20;

/// An HTTP request.
#[derive(Debug, Clone, Default)]
pub struct Request {
    /// Such as `GET`.
    pub method: String,
    /// For the REST API, only its path and query.
    pub url: String,
    /// The headers.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: Bytes,
}

/// An HTTP response.
pub struct Response {
    /// Its status.
    pub status: u16,
    /// The status in words.
    pub reason: String,
    /// The headers.
    pub headers: Vec<(String, String)>,
    /// The body, which may never end.
    pub body: BoxStream<'static, Result<Bytes, String>>,
}

/// The server that runs one hook.
#[boxed]
pub trait Host: Send + Sync {
    /// Returns the values of these secrets and variables. It fails if the hook may not use one, or if one with
    /// [the prefix](crate::VARIABLE_PREFIX) does not exist.
    async fn variables(&self, names: &BTreeSet<String>) -> Result<BTreeMap<String, String>, String>;

    /// Sends a request to a host that the hook may reach. It follows no redirect.
    async fn send(&self, request: Request) -> Result<Response, String>;

    /// Calls lakeFS's REST API with the hook's permissions.
    async fn call_api(&self, request: Request) -> Result<Response, String>;

    /// Like [`call_api`](Self::call_api), for a read below `prefix` that tells a hook what to export. The user who triggers the
    /// hook need not be allowed to make it, and is then not told what the hook makes of it.
    async fn look_up(&self, request: Request, prefix: &str) -> Result<Response, String>;

    /// Returns whether the hook's permissions hide nothing from a listing of this prefix.
    async fn lists_all(&self, repository: &str, reference: &str, prefix: &str) -> Result<bool, String>;

    /// Counts a run of a DAG by a hook with this id, and returns its number within the event, from 1.
    fn count_dag_run(&self, dag: &str, hook: &str) -> usize;

    /// Returns the clock.
    fn clock(&self) -> &dyn Clock;

    /// Returns randomness.
    fn random(&self) -> &dyn Random;
}

impl Response {
    /// Reads the body, and returns its start.
    pub(crate) async fn start_of_body(&mut self, kept: usize) -> Result<Vec<u8>, String> {
        let (mut start, mut length) = (Vec::new(), 0);
        while let Some(chunk) = self.body.try_next().await? {
            start.extend(&chunk[..chunk.len().min(kept - start.len())]);
            length += chunk.len();
            if length > RESPONSE_BYTES {
                return Err(format!("its answer is longer than {} MiB", RESPONSE_BYTES >> 20));
            }
        }
        Ok(start)
    }
}

/// Ends work that takes longer than `time`.
pub(crate) async fn within<T>(
    time: Duration,
    work: impl Future<Output = Result<T, String>>,
) -> Result<T, String> {
    tokio::time::timeout(time, work).await.unwrap_or_else(|_| Err(format!("it did not end within {time:?}")))
}
