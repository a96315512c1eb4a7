//! The gateway, its dependencies and its settings.

use std::sync::Arc;

use axum::Router;
use braid_auth::{Keys, Principal, Sessions};
use braid_client::Client;
use braid_objects::Stores;
use braid_types::{Clock, Random};

use crate::rest;
use crate::s3::{self, S3Gateway};

/// Dependencies of the gateway.
#[derive(Clone)]
pub struct Parts {
    /// Client for the in-process services, which read a [`Principal`] from its extensions.
    pub client: Client,
    /// Users and their access keys.
    pub keys: Arc<Keys>,
    /// Login sessions.
    pub sessions: Arc<Sessions>,
    /// Object stores for the addresses that the services return.
    pub stores: Arc<dyn Stores>,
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
    /// Type of the object store: `s3`, `local` or `memory`.
    pub storage_kind: String,
    /// Prefix for repositories created without a storage namespace: a URI that ends in `/`.
    pub default_storage_prefix: String,
    /// Domain of the S3 API; a direct subdomain names a bucket. Signed path-style requests work without it.
    pub s3_domain: Option<String>,
    /// Whether the object store itself encrypts all data, so that uploads may request encryption.
    pub encrypts: bool,
}

impl Settings {
    /// Returns whether objects are in the local store.
    pub(crate) fn is_local(&self) -> bool {
        self.storage_kind != "s3"
    }
}

/// The gateway. Gateways with the same dependencies are interchangeable.
#[derive(Clone)]
pub struct Gateway {
    shared: Arc<Shared>,
}

/// Shared state of the handlers.
pub(crate) struct Shared {
    pub(crate) parts: Parts,
    pub(crate) settings: Settings,
}

impl Gateway {
    /// Creates a gateway.
    pub fn new(parts: Parts, settings: Settings) -> Self {
        Self { shared: Arc::new(Shared { parts, settings }) }
    }

    /// Returns lakeFS's REST API: everything under `/api/v1`, and related paths that its clients use.
    pub fn rest(&self) -> Router {
        rest::router(&self.shared)
    }
}

impl Gateway {
    /// Returns the S3 API, whose buckets are repositories.
    pub fn s3(&self) -> S3Gateway {
        s3::service(&self.shared)
    }
}

impl Shared {
    /// Returns a client that acts for `principal`.
    pub(crate) fn client_for(&self, principal: &Principal) -> Client {
        self.parts.client.with_extension(principal.clone())
    }
}
