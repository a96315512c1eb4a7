//! The layer in front of the protocol library.

use std::fmt;
use std::sync::Arc;

use axum::body::Body;
use braid_types::Random;
use http::{HeaderName, Request, Response, StatusCode};
use s3s::auth::S3Auth;
use s3s::service::{S3Service, S3ServiceBuilder};
use tower::Service;

use super::contents::with_contents;
use super::headers::{ENCRYPTION, Encryption};
use super::library_config::{LibraryConfig, accept_headers};
use super::parameters::Addressing;
use super::refusal::{Extras, refusal, refused};
use super::request_id::RequestId;
use super::{documents, forbid_scripts, signed, version_2};

/// An endpoint: the protocol library's service, plus the checks that the library lacks. It also writes the
/// [objects of listings](super::Contents).
#[derive(Clone)]
pub struct Front {
    service: S3Service,
    keys: Arc<dyn S3Auth>,
    encryption: Encryption,
    extras: Extras,
    random: Arc<dyn Random>,
}

impl Front {
    /// Wraps `service`, whose callers authenticate with `keys`. Request ids are generated from `random`.
    pub fn new(
        mut service: S3ServiceBuilder,
        keys: impl S3Auth,
        encryption: Encryption,
        random: Arc<dyn Random>,
    ) -> Self {
        service.set_config(Arc::new(LibraryConfig));
        Self { service: service.build(), keys: Arc::new(keys), encryption, extras: Extras::default(), random }
    }

    /// Allows object tags, for a service that stores them.
    #[must_use]
    pub fn with_tags(self) -> Self {
        Self { extras: Extras { tags: true, ..self.extras }, ..self }
    }

    /// Allows requests for versions and for replication rules, for a service that has them.
    #[must_use]
    pub fn with_versions(self) -> Self {
        Self { extras: Extras { versions: true, ..self.extras }, ..self }
    }

    /// Handles a request, rejecting it if the library would misinterpret it. `bucket` is the bucket in the
    /// request's host name, if any. Always returns a response.
    pub async fn answer(&self, bucket: Option<&str>, request: Request<Body>) -> Response<Body> {
        let (id, path) = (RequestId::new(&*self.random), request.uri().path().to_owned());
        id.record();
        let mut response = id.put_into(&path, self.carry_out(bucket, request).await).await;
        forbid_scripts(response.headers_mut());
        response
    }

    async fn carry_out(&self, bucket: Option<&str>, request: Request<Body>) -> Response<Body> {
        let (mut parts, body) = request.into_parts();
        let mut added = match signed::take_headers_from_query(&mut parts) {
            Ok(added) => added,
            Err(error) => return refused(error),
        };
        let addressing = if bucket.is_some() { Addressing::Host } else { Addressing::Path };
        if let Some(refusal) = refusal(&parts, addressing, self.encryption, self.extras) {
            return refused(refusal.into());
        }
        if version_2::is_in_url(&parts.uri)
            && let Err(error) = version_2::check(&parts, bucket, &*self.keys).await
        {
            return refused(error);
        }
        added.extend(signed::take_time_from_date(&mut parts));
        let encryption = parts.headers.get(ENCRYPTION).cloned();
        let (body, damage) = documents::checked(&parts, body);
        let mut response = self.call(Request::from_parts(parts, body), &added).await;
        if let Some(error) = damage.and_then(|damage| damage.take()) {
            return refused(error);
        }
        // Encryption that was not refused is confirmed.
        if let Some(encryption) =
            encryption.filter(|asked| !asked.is_empty() && response.status().is_success())
        {
            response.headers_mut().insert(ENCRYPTION, encryption);
        }
        response
    }

    async fn call(&self, request: Request<Body>, added: &[HeaderName]) -> Response<Body> {
        match accept_headers(added, Service::call(&mut self.service.clone(), request)).await {
            Ok(response) => with_contents(response.map(Body::new)).await,
            Err(error) => {
                tracing::error!(?error, "request not answered");
                let mut response = Response::new(Body::empty());
                *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
                response
            }
        }
    }
}

impl fmt::Debug for Front {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Front").field("encryption", &self.encryption).finish_non_exhaustive()
    }
}
