//! Delta's checkpoints, read by decoder processes.

use braid_boxed::boxed;
use braid_preview::{Contents, for_each_action};
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_tables::delta::{Checkpoints, EachStored, UriFilter, page_bytes};
use braid_types::Result;
use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_128;

use crate::pool::DecoderPool;

/// The most bytes of actions that are kept of one job.
const KEPT_BYTES: usize = 256 << 10;

/// Reads checkpoints, and keeps short results. A merge asks for the protocol and the metadata of one checkpoint several times, and so do
/// the merges after it.
pub struct CheckpointReader {
    pool: DecoderPool,
    kept: Cache<Key, Bytes>,
}

#[derive(PartialEq, Eq, Hash)]
struct Key {
    /// Users could prepare two files with one hash, and an imported address can get other data, so neither is enough alone.
    address: String,
    hash: u128,
    wanted: Vec<String>,
}

impl CheckpointReader {
    /// Keeps up to `cache_bytes` of results.
    pub fn new(pool: DecoderPool, cache_bytes: u64) -> Self {
        let weight = |key: &Key, actions: &Bytes| key.address.len() + actions.len() + 512;
        Self { pool, kept: CacheBuilder::new(cache_bytes).weigher(weight).build() }
    }
}

#[boxed]
impl Checkpoints for CheckpointReader {
    async fn read_actions(
        &self,
        address: &str,
        file: Bytes,
        wanted: &[&str],
        may_want: &UriFilter<'_>,
        each: &mut EachStored<'_>,
    ) -> Result<()> {
        let wanted = wanted.iter().map(|name| (*name).to_owned()).collect();
        let key = Key { address: address.to_owned(), hash: xxh3_128(&file), wanted };
        let mut take = |batch: &[u8]| for_each_action(batch, may_want, each);
        if let Some(actions) = self.kept.get(&key) {
            return take(&actions);
        }
        let mut all = Some(Vec::new());
        let mut take_and_keep = |batch: &[u8]| {
            all.take_if(|all| all.len() + batch.len() > KEPT_BYTES);
            all.iter_mut().for_each(|all| all.extend_from_slice(batch));
            take(batch)
        };
        let (contents, pages) = (Contents::Checkpoint(key.wanted.clone()), page_bytes(file.len() as u64));
        self.pool.read_batches(contents, file, pages, &mut take_and_keep).await?;
        if let Some(all) = all {
            self.kept.insert(key, all.into_boxed_slice().into());
        }
        Ok(())
    }
}
