//! Running imports in the background, on any available node.

use std::collections::HashSet;
use std::sync::Arc;

use braid_catalog::{Catalog, ImportStore};
use braid_shares::{Capacity, Slots, Tenant};
use braid_types::{ImportId, RepositoryName, Result};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::service::Service;

/// Number of imports that a node runs concurrently, beside the reserve.
const AT_ONCE: usize = 4;

/// Runner of this node's imports.
#[derive(Clone)]
pub(crate) struct Imports {
    store: Arc<dyn ImportStore>,
    places: Slots,
    /// The imports that wait or run here.
    spawned: Arc<Mutex<HashSet<ImportId>>>,
}

impl Service {
    /// Returns the runner of this node's imports.
    pub(crate) fn imports(&self) -> &Arc<Imports> {
        self.features.get()
    }

    /// Queues all imports that have no run, so that each user's get their turn. The first node with a place for one runs it.
    pub(crate) async fn resume_imports(&self) -> Result<()> {
        for (repository, id) in self.catalog.imports_to_run().await? {
            // A standby could not publish the import, which would end it.
            if self.catalog.is_standby().await? || self.imports().spawned.lock().contains(&id) {
                continue;
            }
            let user = self.import(&repository, id).await?.by.principal;
            let catalog = self.checkers.catalog(self.catalog.clone(), None);
            self.imports().spawn(catalog, repository, id, &user, self.shutdown.draining.clone());
        }
        Ok(())
    }
}

impl Imports {
    pub(crate) fn new(store: Arc<dyn ImportStore>) -> Self {
        Self { store, places: Slots::new(Capacity::of_tasks(AT_ONCE)), spawned: Arc::default() }
    }

    /// Runs an import in the background until `stop`, after which another node resumes it. Waits while this
    /// node is busy with others.
    pub(crate) fn spawn(
        &self,
        catalog: Catalog,
        repository: RepositoryName,
        id: ImportId,
        user: &str,
        stop: CancellationToken,
    ) {
        let imports = self.clone();
        let tenant = Tenant::new(user, Some(repository.as_str()));
        self.spawned.lock().insert(id);
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = stop.cancelled() => {}
                () = tenant.scope(imports.run(&catalog, &repository, id)) => {}
            }
            imports.spawned.lock().remove(&id);
        });
    }

    async fn run(&self, catalog: &Catalog, repository: &RepositoryName, id: ImportId) {
        let _place = self.places.take(Tenant::current(), 1).await;
        match catalog.run_import(repository, id, &self.store).await {
            Ok(true) => tracing::info!(%repository, import = %id, "an import ended"),
            Ok(false) => {
                tracing::debug!(%repository, import = %id, "an import has ended or belongs to another node");
            }
            Err(error) => {
                tracing::warn!(%repository, import = %id, %error, "import interrupted; will restart later");
            }
        }
    }
}
