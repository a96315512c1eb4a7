//! A helper that loads the repository in which a test's erasure begins.

use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{RepositoryRecord, get_repository};

pub async fn home(lake: &Lake) -> RepositoryRecord {
    get_repository(&lake.catalog, &repo()).await.unwrap()
}
