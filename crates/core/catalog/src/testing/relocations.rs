//! Equal content at a new address: the address that was acknowledged stays.

use braid_types::{AddressType, Entry};

use crate::operation::read::stat::stat_object;
use crate::operation::staging::stage::StagedOperation;
use crate::operation::staging::stage::condition::Condition;
use crate::scope::SystemScope;
use crate::testing::lake::*;

pub const IMPORTED: &str = "s3://theirs/a";

/// Writes the same content to `a` each time.
pub async fn write(lake: &Lake, on: &str, address: &str) {
    let address_type = if address.contains("://") { AddressType::Full } else { AddressType::Relative };
    let entry = Entry { address: address.to_owned(), address_type, ..entry("same") };
    lake.stage(on, &[StagedOperation::Put { path: path("a"), entry, condition: Condition::Always }])
        .await
        .unwrap();
}

pub async fn stat(lake: &Lake, at: &str) -> Entry {
    stat_object(&lake.catalog, &SystemScope, &repo(), &expr(at), &path("a")).await.unwrap().entry
}

pub async fn lake_with(address: &str) -> Lake {
    let lake = Lake::new().await;
    write(&lake, "main", address).await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake
}
