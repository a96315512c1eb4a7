//! Helpers that request and approve an erasure, and set a repository's rules for erasures.

use braid_catalog::Catalog;
use braid_catalog::extend::{ErasureRules, LegalHold};
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_types::{ErasureId, Result};

use super::erasure::home;
use crate::job::{record_erasure_approval, request_erasure};
use crate::record::ErasureRecord;
use crate::rules::{ErasedPaths, change_erasure_rules};

pub const ID: ErasureId = ErasureId::from_bytes([1; 16]);

pub async fn erased(lake: &Lake) -> [ErasedPaths<'static>; 1] {
    [ErasedPaths { repository: home(lake).await, paths: vec!["a/b"], unowned: None }]
}

pub async fn request(lake: &Lake) -> Result<ErasureRecord> {
    request_erasure(
        &lake.catalog,
        &ClientScope::default(),
        &home(lake).await,
        ID,
        &ErasureRecord::default(),
        &erased(lake).await,
        &lake.by(),
    )
    .await
}

pub async fn approve(lake: &Lake, user: &str) -> Result<ErasureRecord> {
    record_erasure_approval(&lake.catalog, &home(lake).await, ID, &erased(lake).await, user).await
}

pub async fn set_rules(catalog: &Catalog, needs_approval: bool, held: Option<&'static str>) {
    let change = |rules: &mut ErasureRules| {
        rules.needs_approval = needs_approval;
        rules.holds = held.map(|path| (path.to_owned(), LegalHold::default())).into_iter().collect();
        Ok(())
    };
    change_erasure_rules(catalog, &repo(), &change).await.unwrap();
}
