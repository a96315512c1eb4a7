//! A repository with idle branches, and rules by which they expire.

use std::sync::Arc;

use braid_catalog::testing::lake::{Lake, branch, repo};
use braid_catalog::{BranchExpiry, BranchExpiryRule, get_branch};

use super::bucket::{Bucket, DAY};
use crate::idle_branches::store_branch_expiry;

pub fn rule(pattern: &str, days: u32) -> BranchExpiry {
    BranchExpiry { rules: vec![BranchExpiryRule { pattern: pattern.to_owned(), days }] }
}

/// Returns a repository in which all branches expire after 3 days, and whose branches `names` have been idle for that long.
pub async fn with_idle(names: &[&str]) -> Arc<Bucket> {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    store_branch_expiry(&lake.catalog, &repo(), &rule("*", 3), None, &lake.by()).await.unwrap();
    for name in names {
        lake.branch(name, "main").await;
    }
    lake.world.clock.advance(3 * DAY);
    bucket
}

pub async fn exists(lake: &Lake, name: &str) -> bool {
    get_branch(&lake.catalog, &repo(), &branch(name)).await.is_ok()
}
