//! Concurrent writes to one key.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use s3s::{S3Result, s3_error};

type Key = (String, String);

/// The number of writes in progress per key.
#[derive(Debug, Clone, Default)]
pub(crate) struct WritesInProgress(Arc<Mutex<HashMap<Key, usize>>>);

/// Guard that marks a write as in progress until it is dropped.
#[derive(Debug)]
pub(crate) struct WriteInProgress {
    writes: WritesInProgress,
    key: Key,
}

impl WritesInProgress {
    /// Begins a write.
    ///
    /// # Errors
    /// `ConditionalRequestConflict` if the write is conditional and another write to the key is in progress.
    pub(crate) fn begin(&self, bucket: &str, key: &str, is_conditional: bool) -> S3Result<WriteInProgress> {
        let key = (bucket.to_owned(), key.to_owned());
        let mut writing = self.0.lock();
        let writers = writing.entry(key.clone()).or_default();
        if is_conditional && *writers > 0 {
            return Err(s3_error!(ConditionalRequestConflict, "another write to this key is under way"));
        }
        *writers += 1;
        Ok(WriteInProgress { writes: self.clone(), key })
    }
}

impl Drop for WriteInProgress {
    fn drop(&mut self) {
        let mut writing = self.writes.0.lock();
        let writers = writing.get_mut(&self.key).expect("a write under way is counted");
        *writers -= 1;
        if *writers == 0 {
            writing.remove(&self.key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_with_a_condition_wants_the_key_for_itself() {
        let writes = WritesInProgress::default();
        let plain = writes.begin("b", "k", false).unwrap();
        assert!(writes.begin("b", "k", true).is_err());
        assert!(writes.begin("b", "k", false).is_ok());
        let other = writes.begin("b", "other", true).unwrap();
        drop(plain);
        drop(writes.begin("b", "k", true).unwrap());
        drop(other);
        assert!(writes.0.lock().is_empty());
    }
}
