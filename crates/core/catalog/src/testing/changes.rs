//! The change logs, which have each change from the transaction that makes it.

use std::collections::BTreeMap;

use braid_kv::ScanOptions;
use braid_types::StagingToken;

use crate::operation::refs::repositories::get_repository;
use crate::record::BranchRecord;
use crate::record::path_change::{self, PathChange};
use crate::testing::lake::*;
use crate::transaction::load::load_branch;

impl Lake {
    pub async fn record_of(&self, on: &str) -> BranchRecord {
        let snapshot = self.catalog.snapshot().await.unwrap();
        let repository = get_repository(&self.catalog, &repo()).await.unwrap();
        load_branch(&snapshot, &repository, &branch(on)).await.unwrap()
    }

    /// The rows under a token in the order of stamps; asserts that no lane has gaps.
    pub async fn changes(&self, token: &StagingToken) -> Vec<PathChange> {
        let snapshot = self.catalog.snapshot().await.unwrap();
        let rows = snapshot.scan(&path_change::range(token), ScanOptions::first(100_000)).await.unwrap();
        let mut next: BTreeMap<u16, u64> = BTreeMap::new();
        let mut changes = Vec::new();
        for (key, value) in rows {
            let (lane, number) = path_change::parse_key(token, &key).unwrap();
            let expected = next.entry(lane).or_default();
            assert_eq!(number, *expected, "a gap in lane {lane}");
            let of_row = path_change::decode(&value).unwrap();
            *expected += of_row.len() as u64;
            changes.extend(of_row);
        }
        changes.sort_by_key(|change| change.stamp);
        changes
    }
}
