//! The service behind every protocol: one method for each request.
//!
//! Each method takes the [`Caller`](crate::Caller), and passes its request through [`call`], which checks the
//! permissions that the request states.

mod access;
mod attributes;
mod audit;
mod auth;
mod authentication;
mod backups;
mod bindings;
pub(crate) mod call;
mod checks;
mod cluster;
mod comments;
mod commit_jobs;
mod commits;
mod data;
mod data_cache;
mod feed;
mod file_data;
mod file_uploads;
pub(crate) mod files;
mod gc;
mod grants;
mod hidden_directories;
mod history;
mod imports;
mod login;
pub(crate) mod lookups;
mod multipart;
mod objects;
mod publish;
mod pull_checks;
mod pull_commits;
mod pulls;
mod references;
mod repositories;
pub(crate) mod requests;
mod required_roles;
mod reviews;
mod rows;
mod search;
mod server;
mod settings;
mod table_commits;
mod table_creation;
mod table_namespaces;
mod tables;
mod tokens;

use std::borrow::Borrow;
use std::ops::Deref;
use std::sync::Arc;

use braid_audit::AuditLog;
use braid_auth::Keys;
use braid_catalog::{Catalog, ListRequest, Listing};
use braid_objects::{StorageUri, Stores};
use braid_oidc::Issuers;
use braid_policy::PathFilter;
use braid_types::{Clock, Error, Random, RefExpression, RepositoryName};
use braid_wire::RequestIds;
use futures::{Stream, TryStreamExt, stream};
use tokio::sync::OnceCell;

pub use self::call::Reply;
use self::call::Shutdown;
pub use self::data::ListedDownload;
pub use self::login::{BrowserLogin, BrowserRedirect};
use crate::admission::Admission;
use crate::background::imports::Imports;
use crate::background::webhooks::WebhookSender;
use crate::checks::Checks;
use crate::cluster::Cluster;
use crate::data::StorageHistories;
use crate::intent::Intents;
use crate::metadata::Settings;
use crate::rows::Decoders;
use crate::storage::address::Addresses;
use crate::storage::inline_copies::InlineCopies;
use crate::storage::markers::Markers;
use crate::storage::namespaces::Namespaces;
use crate::stream::items_of;
use crate::tables::TableFiles;
use crate::write_once::EtagProbes;

/// Number of items read from a listing at once.
const READ_ITEMS: usize = 500;

/// All that callers can ask of a node. gRPC, REST and S3 parse a request, call its method here, and render the
/// response.
pub struct Service {
    /// Nearly every future and handler holds the service, and rustc proves `Send` and `Sync` anew for each, through all
    /// the types inside. A trait object ends that proof here.
    state: Box<dyn Borrow<State> + Send + Sync>,
}

impl Deref for Service {
    type Target = State;

    fn deref(&self) -> &State {
        (*self.state).borrow()
    }
}

/// What a [`Service`] is made of.
pub struct State {
    pub(crate) catalog: Catalog,
    pub(crate) keys: Arc<Keys>,
    pub(crate) audit: Arc<AuditLog>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) checks: Checks,
    pub(crate) decoders: Arc<Decoders>,
    pub(crate) issuers: Issuers,
    /// Set once the store is known to be prepared for them.
    pub(crate) issuers_prepared: OnceCell<()>,
    /// Set once this process uses what needs the newest data format.
    pub(crate) newest_format: OnceCell<()>,
    pub(crate) namespaces: Arc<Namespaces>,
    pub(crate) tables: Arc<TableFiles>,
    pub(crate) imports: Imports,
    pub(crate) cluster: Option<Arc<dyn Cluster>>,
    pub(crate) intents: Intents,
    pub(crate) etag_probes: EtagProbes,
    pub(crate) storage_histories: StorageHistories,
    pub(crate) webhooks: Arc<WebhookSender>,
    pub(crate) inline_copies: InlineCopies,
    pub(crate) markers: Markers,
    pub(crate) addresses: Addresses,
    pub(crate) default_prefix: StorageUri,
    pub(crate) stores: Arc<dyn Stores>,
    pub(crate) shutdown: Shutdown,
    pub(crate) request_ids: RequestIds,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) settings: Settings,
}

impl Service {
    pub(crate) fn new(state: State) -> Self {
        Self { state: Box::new(state) }
    }

    /// Refuses if another installation has taken over, or if that cannot be ruled out.
    pub fn check_writable(&self) -> Reply<'_, ()> {
        self.catalog.check_writable()
    }

    /// Streams the items of a listing, from one snapshot.
    pub(crate) async fn listed(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        list: &ListRequest,
        visible: PathFilter,
    ) -> Result<impl Stream<Item = Result<Listing, Error>> + Send + use<>, Error> {
        let cursor = self.catalog.showing(visible).object_cursor(repository, reference, list).await?;
        let pages = items_of(cursor, async |mut cursor| {
            let items = cursor.next_items(READ_ITEMS).await?;
            Ok(if items.is_empty() { None } else { Some((items, cursor)) })
        });
        Ok(pages.map_ok(|items| stream::iter(items.into_iter().map(Ok))).try_flatten())
    }
}
