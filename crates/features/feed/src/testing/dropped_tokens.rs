//! A helper that returns the id of the test repository.

use braid_catalog::get_repository;
use braid_catalog::testing::lake::{Lake, repo};
use braid_types::RepositoryId;

pub async fn repository_id(lake: &Lake) -> RepositoryId {
    get_repository(&lake.catalog, &repo()).await.unwrap().id
}
