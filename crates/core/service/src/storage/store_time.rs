//! Reading the clock of an object store.

use braid_objects::{ObjectError, ObjectStore, PutOptions};
use braid_types::{Random, Time};
use bytes::Bytes;

use crate::storage::deletion::discard;

/// Writes an empty object, reads its modification time, and deletes it. Each call has its own key, so that no other
/// process deletes the object before it is read.
pub(crate) async fn store_time(store: &dyn ObjectStore, random: &dyn Random) -> Result<Time, ObjectError> {
    let key = format!("_braid/clock-{:016x}", u64::from_be_bytes(random.bytes()));
    store.put(&key, Bytes::new(), PutOptions::default()).await?;
    let written = store.head(&key).await;
    if let Err(error) = discard(store, &key).await {
        tracing::warn!(key, %error, "an empty object is left in the object store");
    }
    Ok(Time::from_seconds(written?.last_modified))
}
