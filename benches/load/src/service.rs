//! API clients, each with one request in flight.

mod grpc;
mod http;
mod lakefs;
mod s3;

use std::sync::Arc;

use anyhow::Context;
use braid_types::SystemClock;
use bytes::Bytes;

use crate::call::{Answer, Call, Expected, Failure, Request};
use crate::key::Key;
use crate::target::{Api, Target};
use crate::trust::Trust;
use grpc::Grpc;
use lakefs::LakeFs;
use s3::S3;

/// All that a client needs to call a repository on a target.
pub(crate) struct Endpoint {
    pub(crate) target: Target,
    pub(crate) key: Key,
    pub(crate) trust: Arc<Trust>,
    pub(crate) repository: String,
}

/// A client for one repository on one server.
pub(crate) enum Caller {
    Grpc(Box<Grpc>),
    LakeFs(Box<LakeFs>),
    S3(Box<S3>),
}

impl Caller {
    /// Creates a client that connects on its first request.
    pub(crate) fn new(endpoint: &Endpoint) -> anyhow::Result<Self> {
        let target = &endpoint.target;
        let caller = match target.api {
            Api::Grpc => Grpc::new(endpoint).map(|grpc| Self::Grpc(Box::new(grpc))),
            Api::LakeFs => Ok(Self::LakeFs(Box::new(LakeFs::new(endpoint)))),
            Api::S3 => {
                let place = target.place.clone().context("an S3 target needs a bucket")?;
                Ok(Self::S3(Box::new(S3::new(endpoint, place, Arc::new(SystemClock)))))
            }
        };
        caller.with_context(|| format!("target '{}'", target.name))
    }

    /// Returns another client on the same connection. Only gRPC has several calls in flight on one.
    pub(crate) fn share(&self) -> Option<Self> {
        match self {
            Self::Grpc(grpc) => Some(Self::Grpc(grpc.clone())),
            Self::LakeFs(_) | Self::S3(_) => None,
        }
    }

    /// Creates the repository unless it exists.
    pub(crate) async fn create_repository(&mut self, namespace: Option<&str>) -> Result<(), Failure> {
        match self {
            Self::Grpc(grpc) => grpc.create_repository(namespace).await,
            Self::LakeFs(lakefs) => lakefs.create_repository(namespace).await,
            Self::S3(s3) => s3.create_bucket().await,
        }
    }

    /// Returns the id of a branch's head.
    pub(crate) async fn head(&mut self, branch: &str) -> Result<String, Failure> {
        match self {
            Self::Grpc(grpc) => grpc.head(branch).await,
            Self::LakeFs(lakefs) => lakefs.head(branch).await,
            Self::S3(_) => Err(Failure::error("the S3 API has no commits")),
        }
    }

    /// Sends a request and returns the response unchecked.
    pub(crate) async fn ask(&mut self, request: &Request) -> Result<Answer, Failure> {
        match self {
            Self::Grpc(grpc) => grpc.ask(request).await,
            Self::LakeFs(lakefs) => lakefs.ask(request).await,
            Self::S3(s3) => s3.ask(request).await,
        }
    }

    /// Sends a request and checks the response.
    pub(crate) async fn call(&mut self, call: &Call) -> Result<Answer, Failure> {
        match (self.ask(&call.request).await, &call.expected) {
            (Ok(answer), expected) => expected.check(&answer).map(|()| answer),
            (Err(Failure::NotFound(reason)), Expected::Object { .. }) => Err(Failure::Wrong(reason)),
            (Err(failure), _) => Err(failure),
        }
    }
}

/// Returns the message of a commit. With one message, equal changes of two branches would be one commit, and conflict on its row.
fn commit_message(branch: &str) -> String {
    format!("braid-bench on {branch}")
}

/// Returns the data of an object.
fn data(bytes: usize, fill: u8) -> Bytes {
    vec![fill; bytes].into()
}
