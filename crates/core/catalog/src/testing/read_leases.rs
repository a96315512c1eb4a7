//! Reads under a lease: what they save, and what they never show.

use std::time::Duration;

use braid_types::{Code, Result, TagName};

use super::backend::Backend;
use super::world::World;
use crate::catalog::Catalog;
use crate::context::Settings;
use crate::operation::heads::tags::create_tag;
use crate::operation::read::stat::stat_object;
use crate::operation::refs::repositories::get_repository;
use crate::record;
use crate::record::repository::RepositoryRecord;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::transaction::attempt::finish;

pub const LEASE: Duration = Duration::from_secs(1);

/// Returns another process, which holds leases and waits for them.
pub fn leasing(lake: &Lake) -> Lake {
    let Lake { catalog, world } = lake.restarted();
    let settings = Settings { read_lease: LEASE, compute_threads: 0, ..(*catalog.settings).clone() };
    Lake { catalog: Catalog::new(catalog.parts.clone(), settings), world }
}

/// Returns a lake with `a` and `b` in a commit, which has the tag `v1`, and the id of that commit.
pub async fn committed() -> (Lake, String) {
    // The other stores need a running clock.
    let lake = leasing(&Lake::over(World::on(Backend::Memory).await).await);
    lake.stage("main", &[put("a", "1"), put("b", "1")]).await.unwrap();
    let id = lake.commit("main").await.to_hex();
    tag(&lake, "v1").await;
    (lake, id)
}

pub async fn tag(lake: &Lake, name: &str) {
    create_tag(&lake.catalog, &SystemScope, &repo(), &TagName::new(name).unwrap(), &expr("main"), &lake.by())
        .await
        .unwrap();
}

pub async fn read(lake: &Lake, at: &str) -> Result<(), Code> {
    stat_object(&lake.catalog, &SystemScope, &repo(), &expr(at), &path("a"))
        .await
        .map(drop)
        .map_err(|error| error.code())
}

pub async fn rewrite_row(lake: &Lake, change: impl FnOnce(&mut RepositoryRecord)) {
    let mut row = get_repository(&lake.catalog, &repo()).await.unwrap();
    change(&mut row);
    let mut txn = lake.catalog.begin().await.unwrap();
    txn.put(record::repository::key(&repo()), row.encode());
    assert!(finish(txn, "test").await.unwrap().is_done());
}
