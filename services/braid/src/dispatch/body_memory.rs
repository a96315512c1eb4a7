//! Reserves memory for the body of a request, on every protocol of the HTTP port.

use std::sync::{Arc, OnceLock};

use axum::body::{Body, HttpBody};
use axum::http::{Method, Request, Version};
use braid_resources::memory_budget::{Exhausted, Pool, Reservation};
use braid_resources::shares::Tenant;
use futures::TryStreamExt;

use super::Destination;

/// A body up to this length reserves nothing, so that commits and small writes never queue behind uploads.
const SMALL_BYTES: u64 = 64 << 10;
/// What is read of data of unknown length before it reserves. The connection's buffer grows with it.
const FIRST_BYTES: u64 = 16 << 10;
/// What the buffers of one transfer hold at most.
const TRANSFER_BYTES: u64 = 3 << 19;
/// No protocol reads a longer document.
const DOCUMENT_BYTES: u64 = 20 << 20;
/// A document is held as chunks, as one buffer, and parsed.
const DOCUMENT_COPIES: u64 = 3;

/// The memory that a body needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Need {
    bytes: u64,
    /// How much of the body is read before it reserves.
    after: u64,
}

/// The memory of one request's body. Keep it until the request is answered.
#[derive(Clone)]
pub(super) struct BodyMemory {
    pool: &'static Pool,
    /// Another task may read the body.
    tenant: Tenant,
    bytes: u64,
    may_wait: bool,
    outcome: Arc<OnceLock<Result<Reservation, Exhausted>>>,
}

impl Need {
    fn of(request: &Request<Body>, destination: Destination) -> Option<Self> {
        let decoded_length =
            || request.headers().get("x-amz-decoded-content-length")?.to_str().ok()?.parse::<u64>().ok();
        let length = request.body().size_hint().exact();
        if length.is_some_and(|length| length <= SMALL_BYTES) {
            return None;
        }
        if !is_object_data(request, destination) {
            let bytes = DOCUMENT_COPIES * length.unwrap_or(u64::MAX).min(DOCUMENT_BYTES);
            return Some(Self { bytes, after: SMALL_BYTES });
        }
        // Data of known length is first read by the request to the object store, which must not be kept waiting.
        let is_known = length.or_else(decoded_length).is_some_and(|length| length > FIRST_BYTES);
        let bytes = length.unwrap_or(u64::MAX).saturating_mul(2).min(TRANSFER_BYTES);
        Some(Self { bytes, after: if is_known { 0 } else { FIRST_BYTES } })
    }
}

/// Returns whether the body is passed on in chunks. Any other body is a document, which is read whole.
fn is_object_data(request: &Request<Body>, destination: Destination) -> bool {
    let (method, path) = (request.method(), request.uri().path());
    let is_tagging =
        || request.uri().query().is_some_and(|query| query.split(['&', '=']).any(|word| word == "tagging"));
    match destination {
        Destination::S3 | Destination::Store => method == Method::PUT && !is_tagging(),
        Destination::Api => {
            path.starts_with("/webhdfs/") || (method == Method::POST && path.ends_with("/objects"))
        }
        Destination::Relay => true,
        Destination::Pages | Destination::Meters => false,
    }
}

impl BodyMemory {
    /// Reserves memory from `pool`, now or while the body is read. Returns `None` if the body needs none.
    pub(super) async fn attach(
        pool: &'static Pool,
        request: &mut Request<Body>,
        destination: Destination,
    ) -> Option<Self> {
        let Need { bytes, after } = Need::of(request, destination)?;
        // In HTTP/2, an unread body fills the window of its connection, and would stop the uploads that it waits for.
        let memory = Self {
            pool,
            tenant: Tenant::current(),
            bytes,
            may_wait: request.version() != Version::HTTP_2,
            outcome: Arc::default(),
        };
        if after == 0 {
            Box::pin(memory.reserve()).await;
        } else {
            let body = std::mem::take(request.body_mut());
            *request.body_mut() = memory.clone().reserving_after(after, body);
        }
        Some(memory)
    }

    /// Returns the refusal, if the body got no memory.
    pub(super) fn refusal(&self) -> Option<Exhausted> {
        self.outcome.get()?.as_ref().err().copied()
    }

    async fn reserve(&self) {
        if self.outcome.get().is_none() {
            let reserve = async {
                match self.may_wait {
                    true => self.pool.reserve(self.bytes).await,
                    false => self.pool.try_reserve(self.bytes).ok_or_else(|| self.pool.refuse()),
                }
            };
            let outcome = self.tenant.scope(reserve).await;
            self.outcome.get_or_init(|| outcome);
        }
    }

    fn reserving_after(self, free_bytes: u64, body: Body) -> Body {
        let mut received = 0;
        Body::from_stream(body.into_data_stream().and_then(move |chunk| {
            received += chunk.len() as u64;
            let (memory, is_due) = (self.clone(), received > free_bytes);
            async move {
                if is_due {
                    memory.reserve().await;
                }
                memory.refusal().map_or(Ok(chunk), |refusal| Err(axum::Error::new(refusal)))
            }
        }))
    }
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use braid_resources::memory_budget::Budget;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn without_memory_only_small_bodies_are_read() {
        let budget: &'static Budget = Box::leak(Box::new(Budget::new(1 << 30, None)));
        let is_read = async |path: &str, length: usize, is_chunked: bool| {
            let body = Body::from(vec![0_u8; length]);
            let body = if is_chunked { Body::from_stream(body.into_data_stream()) } else { body };
            let mut request = Request::post(path).body(body).unwrap();
            let memory = BodyMemory::attach(&budget.bodies, &mut request, Destination::Api).await;
            let read = to_bytes(request.into_body(), usize::MAX).await;
            memory.and_then(|memory| memory.refusal()).is_none() && read.unwrap().len() == length
        };
        for path in ["/webhdfs/v1/lake/main/a", "/api/v1/repositories"] {
            for is_chunked in [false, true] {
                assert!(is_read(path, 100_000, is_chunked).await);
                let _all = budget.bodies.try_reserve(u64::MAX).unwrap();
                assert!(!is_read(path, 100_000, is_chunked).await);
                assert!(is_read(path, 1000, is_chunked).await);
            }
        }
    }
}
