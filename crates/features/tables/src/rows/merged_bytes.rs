//! The bytes of a merged file, on their way from a decoder.

use std::io;

use braid_boxed::boxed;
use braid_objects::Source;
use braid_resources::memory_budget::{Reservation, budget};
use braid_service::ObjectData;
use braid_types::Result;
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};
use tokio::sync::mpsc;

/// The most bytes of a file that is kept in memory.
pub(super) const MAX_HELD_BYTES: u64 = 64 << 20;

/// Passes a file on, a batch at a time. Dropping it ends the file.
pub(super) struct MergedBytes {
    sender: mpsc::Sender<Bytes>,
    digest: Md5,
    size: u64,
}

/// A file in memory.
pub(super) struct HeldFile {
    pub(super) bytes: Bytes,
    _memory: Reservation,
}

impl MergedBytes {
    /// Also returns the file, which must be read while batches are pushed.
    pub(super) fn open() -> (Self, Source) {
        let (sender, mut receiver) = mpsc::channel(1);
        let chunks = futures::stream::poll_fn(move |context| {
            receiver.poll_recv(context).map(|chunk: Option<Bytes>| chunk.map(Ok::<_, io::Error>))
        });
        (Self { sender, digest: Md5::new(), size: 0 }, Source::new(chunks, None))
    }

    pub(super) async fn push(&mut self, bytes: Bytes) {
        self.digest.update(&bytes);
        self.size += bytes.len() as u64;
        // A reader that is gone has failed, and its error ends the merge.
        let _ = self.sender.send(bytes).await;
    }

    /// Returns whether the bytes so far are those of an object. It reads the object only if its checksum cannot be an MD5.
    #[boxed]
    pub(super) async fn equals(&self, data: &ObjectData) -> Result<bool> {
        let (path, entry) = (data.object.path.as_str(), &data.object.entry);
        let own = hex::encode(self.digest.clone().finalize());
        if entry.size != self.size || entry.checksum.len() == own.len() {
            return Ok(entry.size == self.size && entry.checksum == own);
        }
        let mut digest = Md5::new();
        let mut chunks = data.read(None).await.map_err(|error| error.about(path))?;
        while let Some(chunk) = chunks.try_next().await.map_err(|error| error.about(path))? {
            digest.update(chunk);
        }
        Ok(hex::encode(digest.finalize()) == own)
    }
}

/// Reads all of a file into memory; `None` if it has more than [`MAX_HELD_BYTES`].
#[boxed]
pub(super) async fn hold_file(path: &str, file: Source) -> Result<Option<HeldFile>> {
    let (mut stream, mut memory) = (file.into_chunks_for(path), budget().streams.reserve(1).await?);
    let (mut chunks, mut size) = (Vec::new(), 0);
    while let Some(chunk) = stream.try_next().await.map_err(|error| error.about(path))? {
        size += chunk.len() as u64;
        if size > MAX_HELD_BYTES {
            return Ok(None);
        }
        // The bytes are held twice while their chunks are joined.
        budget().streams.grow(&mut memory, 2 * size)?;
        chunks.push(chunk);
    }
    Ok(Some(HeldFile { bytes: chunks.concat().into(), _memory: memory }))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use braid_objects::{MemoryStore, SingleStore};
    use braid_types::integrity::StorageHistory;
    use braid_types::{AddressType, ChecksumSource, Entry, ManualClock, ObjectPath, Time, inline};
    use futures::future::join;

    use super::*;

    fn open_inline(text: &str, checksum: &str) -> ObjectData {
        let time = Time::from_seconds(1);
        let entry = Entry {
            address: inline::address(text.as_bytes()),
            address_type: AddressType::Full,
            size: text.len() as u64,
            checksum: checksum.to_owned(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: time,
        };
        let stores = SingleStore::new(Arc::new(MemoryStore::new(Arc::new(ManualClock::at(time)))));
        let object = braid_wire::Object::resolved(ObjectPath::new("a.csv").unwrap(), entry, "s3://lake");
        ObjectData::new(Arc::new(stores), "s3://lake".into(), StorageHistory::default(), object, Bytes::new())
    }

    #[tokio::test]
    async fn a_side_is_recognized_also_if_it_was_uploaded_in_parts() {
        let (mut merged, file) = MergedBytes::open();
        let compare = async move {
            for batch in ["a", "bc"] {
                merged.push(batch.into()).await;
            }
            let of_parts = format!("{}-2", "0".repeat(32));
            for (text, checksum, is_equal) in [
                ("abc", "900150983cd24fb0d6963f7d28e17f72", true),
                ("abd", "4911e516e5aa21d327512e0c8b197616", false),
                ("abc", of_parts.as_str(), true),
                ("abd", of_parts.as_str(), false),
                ("ab", of_parts.as_str(), false),
            ] {
                assert_eq!(
                    merged.equals(&open_inline(text, checksum)).await.unwrap(),
                    is_equal,
                    "{text} {checksum}"
                );
            }
        };
        assert_eq!(join(compare, hold_file("a.csv", file)).await.1.unwrap().unwrap().bytes, "abc");
    }
}
