//! Shorthand calls that plan a collection and import an object in the fixture `Bucket`.

use std::sync::Arc;

use braid_catalog::testing::lake::{branch, path, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{ImportSource, ImportStore, SystemScope};
use braid_feature_exchange::{ImportRequest, insert_import, run_import};
use braid_types::Result;
use futures::TryStreamExt;

use crate::plan::{GcPlanOptions, GcPlanReport, compute_gc_plan};
use crate::testing::bucket::Bucket;

impl Bucket {
    pub(super) async fn plan(self: &Arc<Self>) -> GcPlanReport {
        let reports = compute_gc_plan(
            &self.lake.catalog,
            repo(),
            GcPlanOptions { full: false, by_ref: true, tried_retention: None },
            self.clone(),
        );
        reports.try_collect::<Vec<_>>().await.unwrap().pop().unwrap()
    }

    /// Imports one object without a commit. If it is gone, the import fails and changes nothing.
    pub(super) async fn import(self: &Arc<Self>, on: &str, uri: String, at: &str) -> Result<()> {
        let import = ImportRequest {
            branch: branch(on),
            sources: vec![ImportSource::Object { uri, destination: path(at) }],
            commit: None,
            allow_empty: false,
            inventory: None,
        };
        let store: Arc<dyn ImportStore> = self.clone();
        let id = insert_import(
            &self.lake.catalog,
            &ClientScope::default(),
            &repo(),
            &import,
            &*store,
            &self.lake.by(),
        )
        .await?;
        Box::pin(run_import(&self.lake.catalog, &SystemScope, &repo(), id, &store)).await.map(drop)
    }
}
