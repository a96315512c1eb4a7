//! Interleavings that the fence prevents, step by step.

use braid_tree::Value;

use crate::model::branch_address::BranchAddress;
use crate::operation::staging::stage::staging::begin_staging;
use crate::operation::staging::stage::{Ahead, Step};
use crate::record::path_change::PathState;
use crate::testing::lake::*;
use crate::transaction::attempt::Attempt;

/// A writer that has passed the fence and is about to commit `a = late`.
pub async fn paused_writer(lake: &Lake, on: &str) -> Box<dyn braid_kv::Transaction> {
    let at = BranchAddress::new(&repo(), &branch(on));
    let begin =
        async || begin_staging(&lake.catalog, std::slice::from_ref(&at), &Ahead::default()).await.unwrap();
    let mut staging = match begin().await {
        Attempt::Done(staging) => staging,
        // The hint belongs to an earlier branch of the same name.
        Attempt::LostRace(_) => begin().await.into_result().unwrap(),
    };
    let (path, old) = (bytes::Bytes::from_static(b"a"), PathState::Committed { tree: None, at: None });
    let new = PathState::Put(Value::of(&entry("late")));
    staging.step(&lake.catalog, Step { on: 0, path, old, new }, &lake.by());
    staging.pass(0).await.unwrap();
    staging.txn.into_transaction()
}
