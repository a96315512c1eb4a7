//! A writable overlay on a read-only store.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::{
    ByteRange, Leftover, ObjectError, ObjectMeta, ObjectStore, PresignGetOptions, Presigned, PutOptions,
    PutResult, Transfers, forward_store,
};
use braid_types::Deletions;
use bytes::Bytes;
use parking_lot::Mutex;

/// Writes go to the upper store; reads fall back to the lower one, which is never modified. Listings show
/// only the upper store.
#[derive(Debug)]
pub(crate) struct Overlay {
    below: Arc<dyn ObjectStore>,
    written: Arc<dyn ObjectStore>,
    keys: Mutex<HashSet<String>>,
}

impl Overlay {
    /// Layers `written`, which must be empty, over `below`.
    pub(crate) fn new(below: Arc<dyn ObjectStore>, written: Arc<dyn ObjectStore>) -> Self {
        Self { below, written, keys: Mutex::default() }
    }

    fn holder(&self, key: &str) -> &dyn ObjectStore {
        match self.keys.lock().contains(key) {
            true => &*self.written,
            false => &*self.below,
        }
    }
}

impl Transfers for Overlay {}

#[boxed]
impl ObjectStore for Overlay {
    forward_store!(written: keys_with_versions, retention, list, list_all, reach, probe, presign_put);

    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        let put = self.written.put(key, body, options).await?;
        self.keys.lock().insert(key.to_owned());
        Ok(put)
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        self.holder(key).get(key, range).await
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        self.holder(key).head(key).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        self.keys.lock().remove(key);
        self.written.delete(key).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        self.keys.lock().retain(|key| !keys.contains(key));
        self.written.delete_many(keys).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.keys.lock().retain(|key| !keys.contains(key));
        self.written.erase(keys).await?;
        self.leftovers(keys).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        let mut left = self.written.leftovers(keys).await?;
        left.extend(self.below.leftovers(keys).await?);
        left.sort_by(|one, other| one.key.cmp(&other.key));
        left.dedup_by(|one, other| one.key == other.key);
        Ok(left)
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.holder(key).presign_get(key, ttl, options).await
    }
}

#[cfg(test)]
mod tests {
    use braid_objects::MemoryStore;
    use braid_types::SystemClock;

    use super::*;

    fn empty() -> Arc<dyn ObjectStore> {
        Arc::new(MemoryStore::new(Arc::new(SystemClock)))
    }

    #[tokio::test]
    #[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
    async fn what_is_below_is_read_and_stays_as_it_is() {
        let (below, written) = (empty(), empty());
        let body = Bytes::from_static;
        below.put("old", body(b"1"), PutOptions::default()).await.unwrap();
        let overlay = Overlay::new(Arc::clone(&below), Arc::clone(&written));
        overlay.put("new", body(b"2"), PutOptions::default()).await.unwrap();
        overlay.put("old", body(b"3"), PutOptions::default()).await.unwrap();
        assert_eq!(overlay.get("new", None).await.unwrap(), "2");
        assert_eq!(overlay.get("old", None).await.unwrap(), "3");
        assert_eq!(below.get("old", None).await.unwrap(), "1");
        assert!(below.head("new").await.is_err());
        overlay.delete("old").await.unwrap();
        assert_eq!(overlay.get("old", None).await.unwrap(), "1");
    }
}
