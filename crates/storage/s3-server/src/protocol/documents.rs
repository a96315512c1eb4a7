//! The checksums of requests that have an XML document. The protocol library does not compare them, so a list of keys that was
//! damaged on its way would delete other objects.

use std::io;
use std::sync::Arc;

use axum::body::{Body, to_bytes};
use http::Method;
use http::request::Parts;
use md5::{Digest, Md5};
use parking_lot::Mutex;
use s3s::S3Error;

use super::Expected;
use super::parameters::parameters;

/// Maximum size of a document in bytes, as in the protocol library.
const DOCUMENT_BYTES: usize = 20 << 20;

/// The reason why a document was not passed on, if it was not.
#[derive(Clone, Default)]
pub(super) struct Damage(Arc<Mutex<Option<S3Error>>>);

impl Damage {
    pub(super) fn take(&self) -> Option<S3Error> {
        self.0.lock().take()
    }
}

/// Returns a body that fails if it is a document with other checksums than those declared. It is read when the library asks for
/// it, which is after the signature was verified.
pub(super) fn checked(request: &Parts, body: Body) -> (Body, Option<Damage>) {
    let has = |wanted: &str| parameters(&request.uri).any(|(name, _)| name == wanted);
    if !(request.method == Method::POST && has("delete") || request.method == Method::PUT && has("tagging")) {
        return (body, None);
    }
    let (mut expected, damage) = (Expected::of(&request.headers, None), Damage::default());
    let found = damage.clone();
    let document = async move {
        let document = to_bytes(body, DOCUMENT_BYTES).await.map_err(io::Error::other)?;
        expected.update(&document);
        match expected.check(&Md5::digest(&document).into()) {
            Ok(_) => Ok(document),
            Err(error) => {
                *found.0.lock() = Some(error);
                Err(io::Error::other("the document has another checksum"))
            }
        }
    };
    (Body::from_stream(futures::stream::once(document)), Some(damage))
}
