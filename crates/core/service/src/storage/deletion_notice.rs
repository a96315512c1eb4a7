//! The empty object which says that a job is deleting in a namespace. Only its date counts.

use std::time::Duration;

use braid_objects::{ObjectError, ObjectStore, PutOptions};
use braid_types::Random;
use bytes::Bytes;

use super::deletion::discard;
use super::store_time::store_time;

pub(super) const KEY: &str = "_braid/gc/owner/deleting";

pub(super) async fn set(store: &dyn ObjectStore, is_set: bool) -> Result<(), ObjectError> {
    match is_set {
        true => store.put(KEY, Bytes::new(), PutOptions::default()).await.map(drop),
        false => discard(store, KEY).await,
    }
}

/// A date in the future was written by a wrong clock, and counts like one that is as far in the past.
pub(super) async fn age(
    store: &dyn ObjectStore,
    random: &dyn Random,
) -> Result<Option<Duration>, ObjectError> {
    let written = match store.head(KEY).await {
        Err(ObjectError::NotFound { .. }) => return Ok(None),
        found => found?.last_modified,
    };
    // Both times are rounded down.
    let seconds = store_time(store, random).await?.seconds.abs_diff(written).saturating_sub(1);
    Ok(Some(Duration::from_secs(seconds)))
}
