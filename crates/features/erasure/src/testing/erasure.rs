//! Erasures: what a plan finds, and what that costs.

use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{RepositoryRecord, get_repository};

pub async fn home(lake: &Lake) -> RepositoryRecord {
    get_repository(&lake.catalog, &repo()).await.unwrap()
}
