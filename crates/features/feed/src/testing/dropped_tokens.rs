//! The feed gets the change log of a staging token before that is removed.

use braid_catalog::get_repository;
use braid_catalog::testing::lake::{Lake, repo};
use braid_types::RepositoryId;

pub async fn repository_id(lake: &Lake) -> RepositoryId {
    get_repository(&lake.catalog, &repo()).await.unwrap().id
}
