//! Helpers that create and merge pull requests.

use std::time::Duration;

use braid_catalog::extend::transaction;
use braid_catalog::testing::lake::*;
use braid_catalog::{Choices, CommitText, RequestContext, SystemScope, get_repository};
use braid_tree::Strategy;
use braid_types::{CommitId, PullId, Result};
use braid_wire::{CreatePullRequest, UpdatePullRequest};

use crate::pulls::create_pull;
use crate::pulls::merge::{MergePull, publish_pull_merge};
use crate::pulls::record::{self, PullRecord};

/// A lake whose branch `side` has a path that `main` lacks.
pub async fn proposed() -> (Lake, PullRecord) {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put("side", "b", "1").await;
    lake.commit("side").await;
    let made = create(&lake, "side", "main").await.unwrap();
    (lake, made)
}

pub fn creation(source: &str, destination: &str) -> CreatePullRequest {
    CreatePullRequest {
        repository: repo(),
        title: "b".into(),
        description: "what main lacks".into(),
        source: branch(source),
        destination: branch(destination),
    }
}

pub async fn create(lake: &Lake, source: &str, destination: &str) -> Result<PullRecord> {
    lake.world.clock.advance(Duration::from_secs(1));
    let by = RequestContext { principal: "ada".into(), ..lake.by() };
    create_pull(&lake.catalog, &creation(source, destination), &by).await
}

/// Returns an update that changes nothing.
pub fn updating(id: PullId) -> UpdatePullRequest {
    UpdatePullRequest { repository: repo(), id, title: None, description: None, status: None }
}

pub fn merging(id: PullId) -> MergePull {
    MergePull {
        id,
        strategy: Strategy::Refuse,
        choices: Choices::default(),
        text: CommitText {
            metadata: [("k".to_owned(), "v".to_owned())].into(),
            ..CommitText::new("grace", "")
        },
        squash: false,
    }
}

pub async fn merge(lake: &Lake, id: PullId) -> Result<CommitId> {
    publish_pull_merge(&lake.catalog, &SystemScope, &repo(), &merging(id), &lake.by()).await
}

/// Writes the row of a pull request and nothing else, as release 0.4 does.
pub async fn write_without_number(lake: &Lake, pulls: &[PullRecord]) {
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    let mut txn = lake.catalog.begin().await.unwrap();
    for pull in pulls {
        txn.put(record::key(&repository, pull.id), pull.encode());
    }
    assert!(transaction::attempt::finish(txn, "pulls").await.unwrap().is_done());
}

/// Creates pull requests as release 0.4 does, and returns them oldest first.
pub async fn create_without_numbers(lake: &Lake, like: &PullRecord, count: usize) -> Vec<PullRecord> {
    let next = |_| {
        lake.world.clock.advance(Duration::from_secs(1));
        PullRecord {
            id: PullId::new(lake.catalog.now(), lake.catalog.random()),
            number: None,
            ..like.clone()
        }
    };
    let pulls: Vec<_> = (0..count).map(next).collect();
    write_without_number(lake, &pulls).await;
    pulls
}
