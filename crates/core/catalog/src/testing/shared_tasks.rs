//! Background tasks that are leased by repository.

use std::time::Duration;

use braid_types::{RepositoryId, RepositoryName};

use crate::operation::refs::repositories::{CreateRepository, create_repository, get_repository};
use crate::scope::SystemScope;
use crate::testing::lake::*;

pub const HOUR: Duration = Duration::from_secs(3600);

/// Returns two repositories, each with this many commits that are an hour old.
pub async fn two_repositories(commits: usize) -> (Lake, [RepositoryId; 2]) {
    let (lake, pond) = (Lake::new().await, RepositoryName::new("pond").unwrap());
    let (catalog, mut ids) = (&lake.catalog, Vec::new());
    let create = CreateRepository {
        name: pond.clone(),
        storage_namespace: "mem://pond".into(),
        default_branch: branch("main"),
    };
    create_repository(catalog, create, &lake.by()).await.unwrap();
    for name in [repo(), pond] {
        for number in 0..commits {
            catalog
                .stage(&SystemScope, &name, &branch("main"), &[put("a", &number.to_string())], &lake.by())
                .await
                .unwrap();
            catalog.commit(&SystemScope, &name, &lake.commit_request("main", "m"), &lake.by()).await.unwrap();
        }
        ids.push(get_repository(catalog, &name).await.unwrap().id);
    }
    lake.world.clock.advance(HOUR);
    (lake, [ids[0], ids[1]])
}
