//! Helpers that tell whether background tasks have sealed and packed a repository.

use braid_catalog::extend::{FeedKey, record};
use braid_catalog::testing::lake::*;
use braid_kv::{KeyRange, ScanOptions};
use braid_types::RepositoryId;

pub async fn has_rows(lake: &Lake, range: KeyRange) -> bool {
    !lake.world.kv.snapshot().await.unwrap().scan(&range, ScanOptions::first(1)).await.unwrap().is_empty()
}

pub async fn is_sealed_and_packed(lake: &Lake, id: &RepositoryId) -> [bool; 2] {
    [
        has_rows(lake, FeedKey::Segment.range(id)).await,
        has_rows(lake, KeyRange::prefix(&record::packs::key(id))).await,
    ]
}
