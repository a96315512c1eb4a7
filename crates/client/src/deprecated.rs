//! Methods that have no effect, for programs that call them.

use std::sync::Arc;

use braid_wire::DirectLists;
use braid_wire::proto::commit_service_server::CommitService;
use braid_wire::proto::object_service_server::ObjectService;
use braid_wire::proto::ref_service_server::RefService;

use crate::client::Client;

impl Client {
    /// Returns the same client. All calls go to the services that [`Client::over`] was given.
    #[deprecated = "it has no effect: remove the call"]
    #[must_use]
    pub fn calling_directly(
        self,
        _: Arc<impl ObjectService + CommitService + RefService + DirectLists>,
    ) -> Self {
        self
    }

    /// Returns the same client. All calls go to the services that [`Client::over`] was given.
    #[deprecated = "it has no effect: remove the call"]
    #[must_use]
    pub fn reading_from(self, _: Arc<impl ObjectService>) -> Self {
        self
    }

    /// Returns the same client. All calls go to the services that [`Client::over`] was given.
    #[deprecated = "it has no effect: remove the call"]
    #[must_use]
    pub fn merging_by(self, _: Arc<impl CommitService>) -> Self {
        self
    }
}
