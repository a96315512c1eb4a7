//! Running imports in the background, on any available node.

use std::collections::HashSet;
use std::sync::Arc;

use braid_catalog::extend::is_standby;
use braid_catalog::{Catalog, ImportStore, OwnedScope, Scope, SystemScope};
use braid_resources::shares::{Capacity, Slots, Tenant};
use braid_service::Service;
use braid_types::{ImportId, RepositoryName, Result};
use parking_lot::Mutex;

use crate::import::run::find_imports_to_run;
use crate::import::{load_import, run_import};

/// Number of imports that a node runs concurrently, beside the reserve.
const AT_ONCE: usize = 4;

/// Runner of this node's imports.
#[derive(Clone)]
pub struct Imports {
    store: Arc<dyn ImportStore>,
    places: Slots,
    /// The imports that wait or run here.
    spawned: Arc<Mutex<HashSet<ImportId>>>,
}

/// Returns the runner of this node's imports.
pub(crate) fn get_import_runner(service: &Service) -> &Arc<Imports> {
    service.features.get()
}

/// Queues all imports that have no run, so that each user's get their turn. The first node with a place for one runs it.
pub async fn resume_imports(service: &Service) -> Result<()> {
    for (repository, id) in find_imports_to_run(&service.catalog).await? {
        // A standby could not publish the import, which would end it.
        if is_standby(&service.catalog).await? || get_import_runner(service).spawned.lock().contains(&id) {
            continue;
        }
        let user = load_import(&service.catalog, &repository, id).await?.by.principal;

        get_import_runner(service).spawn(service, &SystemScope, repository, id, &user);
    }
    Ok(())
}

impl Imports {
    /// Creates a runner whose imports list their sources in `store`.
    pub fn new(store: Arc<dyn ImportStore>) -> Self {
        Self { store, places: Slots::new(Capacity::of_tasks(AT_ONCE)), spawned: Arc::default() }
    }

    /// Runs an import in the background until the service stops, after which another node resumes it. Waits while this
    /// node is busy with others.
    pub(crate) fn spawn(
        &self,
        service: &Service,
        scope: &dyn Scope,
        repository: RepositoryName,
        id: ImportId,
        user: &str,
    ) {
        // The job confirms its caller's permissions before it publishes, so it takes only the checks from the scope.
        let scope = OwnedScope { checker: service.catalog.choose_checker(scope), ..OwnedScope::system() };
        let (catalog, stop) = (service.catalog.clone(), service.shutdown.draining.clone());
        let imports = self.clone();
        let tenant = Tenant::new(user, Some(repository.as_str()));
        self.spawned.lock().insert(id);
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = stop.cancelled() => {}
                () = tenant.scope(imports.run(&catalog, &scope, &repository, id)) => {}
            }
            imports.spawned.lock().remove(&id);
        });
    }

    async fn run(&self, catalog: &Catalog, scope: &dyn Scope, repository: &RepositoryName, id: ImportId) {
        let _place = self.places.take(Tenant::current(), 1).await;
        match run_import(catalog, scope, repository, id, &self.store).await {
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
