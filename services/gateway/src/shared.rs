//! The gateway's dependencies and settings, which all handlers share.

use std::sync::Arc;

use braid_auth::{Keys, Principal};
use braid_metadata::{Caller, Service, Warnings};
use braid_types::{Clock, Random};

use crate::bound_service::BoundService;

/// Dependencies of the gateway.
#[derive(Clone)]
pub struct Parts {
    /// The service of this process.
    pub service: Arc<Service>,
    /// Users and their access keys.
    pub keys: Arc<Keys>,
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// Randomness, for request ids.
    pub random: Arc<dyn Random>,
}

/// Properties of the installation that are reported to callers.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The version of this program.
    pub version: String,
    /// Type of the object store: `s3`, `azure`, `local` or `memory`.
    pub storage_kind: String,
    /// Prefix for repositories created without a storage namespace: a URI that ends in `/`.
    pub default_storage_prefix: String,
    /// Domain of the S3 API; a direct subdomain names a bucket. Signed path-style requests work without it.
    pub s3_domain: Option<String>,
    /// Whether the object store itself encrypts all data, so that uploads may request encryption.
    pub encrypts: bool,
    /// Whether presigned uploads work only with headers, which lakeFS's clients do not send.
    pub uploads_need_headers: bool,
    /// The zone that this process runs in.
    pub zone: Option<String>,
}

impl Settings {
    /// Returns whether objects are in the local store.
    pub(crate) fn is_local(&self) -> bool {
        matches!(self.storage_kind.as_str(), "local" | "memory")
    }
}

/// Shared state of the handlers.
pub(crate) struct Shared {
    pub(crate) parts: Parts,
    pub(crate) settings: Settings,
}

impl Shared {
    /// Returns the service, bound to a user whom the gateway has authenticated.
    pub(crate) fn service_for(&self, principal: Principal, warnings: &Warnings) -> BoundService {
        let caller = Caller::with_warnings(principal, warnings.clone());
        BoundService { service: Arc::clone(&self.parts.service), caller }
    }
}
